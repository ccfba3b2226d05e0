import os

import counter
from django.conf import settings

from overtake_checker import Checker

checker = Checker(environment=dict(os.environ))
os.environ["KEY"] = "visits"
settings.configure(STEP=7)
checker.check(counter.count, redis=True)
