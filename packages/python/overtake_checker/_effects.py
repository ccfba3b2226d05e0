"""What a client does outside the servers, such as a mail or a charge."""

from ._marks import tell

are_counted = False
"""Whether this process is a client, and not the test, the setup or the invariant."""


def effect(value: object) -> None:
    """Declares an effect, for a stub to call in place of sending a mail or charging a card.

    More of an effect than in any serial order is a violation. Effects are compared by value, like results. This does
    nothing outside a client.
    """
    if are_counted:
        # Production code may import this package, and needs none of that module's dependencies.
        from ._results import effect_text

        tell(f"effect {effect_text(value)}")
