"""Sells one item with SQLAlchemy's ORM. Usage: with_sqlalchemy.py setup|bug|fix"""

import sys

from sqlalchemy import create_engine
from sqlalchemy.orm import DeclarativeBase, Mapped, Session, mapped_column


class Base(DeclarativeBase):
    pass


class Stock(Base):
    __tablename__ = "stock"
    id: Mapped[int] = mapped_column(primary_key=True)
    amount: Mapped[int]


with Session(create_engine("postgresql+psycopg://shop:secret@localhost/shop")) as session, session.begin():
    if sys.argv[1] == "setup":
        Base.metadata.create_all(session.connection())
        session.add(Stock(amount=10))
    else:
        session.get(Stock, 1, with_for_update=sys.argv[1] == "fix" or None).amount -= 1
