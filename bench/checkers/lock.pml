/* The lock of src/idiomatic.rs for Spin. Define CLIENTS (2 to 7) and EXPIRIES.
 *
 * One process takes the steps of all clients, which Spin searches twice as fast as one process for each client. */

#define IDLE 0
#define CREATED 1
#define LISTED 2
#define HOLDING 3
#define WAITING 4
#define NOTIFIED 5
#define WORKED 6
#define DONE 7
#define LOST 8

/* `predecessor` and `queue` hold the number of a client plus one, or 0. */
byte phase[CLIENTS], predecessor[CLIENTS], queue[CLIENTS], length, expiries;
bool expired[CLIENTS];
hidden byte k, holders;

inline find(i) {
  k = 0;
  do
  :: k < length && queue[k] != i + 1 -> k++
  :: else -> break
  od
}

/* Deletes the client's node and fires the watch on it. */
inline delete(i) {
  find(i);
  if
  :: k < length ->
     do
     :: k + 1 < length -> queue[k] = queue[k + 1]; k++
     :: else -> break
     od;
     length--; queue[length] = 0
  :: else
  fi;
  for (k : 0 .. CLIENTS - 1) {
    if
    :: predecessor[k] == i + 1 -> predecessor[k] = 0; phase[k] = (phase[k] == WAITING -> NOTIFIED : phase[k])
    :: else
    fi
  };
  skip
}

/* Only a grant can violate the property, so it is checked there. */
inline list(i) {
  find(i);
  if
  :: k == 0 ->
     phase[i] = HOLDING; holders = 0;
     for (k : 0 .. CLIENTS - 1) {
       holders = holders + ((phase[k] == HOLDING || phase[k] == WORKED) && !expired[k])
     };
     assert(holders <= 1)
  :: else -> predecessor[i] = queue[k - 1]; phase[i] = LISTED
  fi
}

#define STEPS(i) \
  :: d_step { phase[i] == IDLE && !expired[i] -> queue[length] = i + 1; length++; phase[i] = CREATED } \
  :: d_step { phase[i] == CREATED && !expired[i] -> list(i) } \
  :: d_step { phase[i] == LISTED && !expired[i] -> phase[i] = (predecessor[i] == 0 -> CREATED : WAITING) } \
  :: d_step { phase[i] == NOTIFIED -> phase[i] = CREATED } \
  :: d_step { phase[i] == HOLDING -> phase[i] = WORKED } \
  :: d_step { phase[i] == WORKED && !expired[i] -> phase[i] = DONE; delete(i) } \
  :: d_step { !expired[i] && phase[i] != DONE && expiries < EXPIRIES -> \
              expired[i] = true; expiries++; predecessor[i] = 0; delete(i) } \
  :: d_step { expired[i] && phase[i] != LOST -> phase[i] = LOST; predecessor[i] = 0 }

active proctype clients() {
end:
  do
  STEPS(0)
  STEPS(1)
#if CLIENTS > 2
  STEPS(2)
#endif
#if CLIENTS > 3
  STEPS(3)
#endif
#if CLIENTS > 4
  STEPS(4)
#endif
#if CLIENTS > 5
  STEPS(5)
#endif
#if CLIENTS > 6
  STEPS(6)
#endif
  od
}
