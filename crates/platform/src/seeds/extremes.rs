//! Seeds under which common generators start with an extreme value, so that a rare branch such as
//! `if rng.gen_range(0..1000) == 0` is taken.
//!
//! The seeds were found by exhaustive search. Both 32-bit halves of the first 64-bit output lie in the outermost
//! 1/2048 of their range, so the value is extreme whether it becomes an integer or a float.

/// How many clients can have the same kind of extreme without drawing the same numbers.
pub const SEEDS: usize = 4;

/// The first word of a ChaCha12 key, for low and for high outputs. `rand` 0.8 to 0.10 use this cipher for the thread's
/// generator. The other words are multiples of [`FILLER`], so the bytes also serve as a token.
const CHACHA12: [[u32; SEEDS]; 2] =
    [[0xCF06_22C0, 0x6C40_2922, 0x0A3E_54DD, 0xA8AD_FF47], [0x4698_FAE5, 0xE4D2_F270, 0x8314_DF49, 0x21AC_336E]];

const FILLER: u32 = 0x9E37_79B9;

/// States of wyrand, the generator of `fastrand`, at which it outputs a low and a high value.
const WYRAND: [[u64; SEEDS]; 2] = [
    [0x8655_BCF7_EE6F_B963, 0x07DA_43F2_A632_9665, 0xF78A_5560_63C9_EAEC, 0xA357_0726_54FA_67AE],
    [0xA380_D7CE_F90D_F30C, 0xB20E_D6C1_0150_94CD, 0xDC80_B5D6_8CCD_02B6, 0xD99A_C775_E0C2_057C],
];
const WYRAND_INCREMENT: u64 = 0x2d35_8dcc_aa6c_78a5;

/// Asks for an extreme random number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Extreme {
    /// Whether it is high or low.
    pub is_high: bool,
    /// Which of the [`SEEDS`] the client gets.
    pub index: usize,
}

impl Extreme {
    /// Biases the random `bytes` of a request to the operating system: a key of 32 bytes, or a little-endian number.
    /// Returns whether it was either.
    pub fn bias(self, bytes: &mut [u8]) -> bool {
        match bytes.len() {
            32 => {
                let first = 8 * (SEEDS * usize::from(self.is_high) + self.index) as u32;
                for (word, factor) in bytes.chunks_mut(4).zip(first..) {
                    word.copy_from_slice(&FILLER.wrapping_mul(factor).to_le_bytes());
                }
                bytes[..4].copy_from_slice(&CHACHA12[usize::from(self.is_high)][self.index].to_le_bytes());
            }
            // The lower half stays random, in case the number is a token.
            len @ (4 | 8) => bytes[len / 2..].fill(if self.is_high { u8::MAX } else { 0 }),
            _ => return false,
        }
        true
    }

    /// The seed for `fastrand`.
    pub fn wyrand_seed(self) -> u64 {
        WYRAND[usize::from(self.is_high)][self.index].wrapping_sub(WYRAND_INCREMENT)
    }
}
