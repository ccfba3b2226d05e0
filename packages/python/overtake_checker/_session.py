"""Runs the command on one scenario, and turns its exit code into a verdict."""

import contextlib
import json
import re
import shutil
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from . import _binary, _flags, _folder, _private
from ._escape import for_log
from ._job import A_CALL_SKIPS, JOB, REFUSAL, RETURNED_NONE, SKIPPED
from ._options import SearchFlags
from ._scenario import CONFIG, Scenario
from ._verdicts import CheckError, Inconclusive, NotCheckable, Passed, Violation

_REPORT = "report.json"
_VERDICTS: dict[int, type[Passed | CheckError]] = {0: Passed, 1: Violation, 3: Inconclusive, 6: NotCheckable}
_SAVED = "# The keyword `save` of a check writes this file each time.\n"
_BAD_INPUT = (2, 5)
# The command takes a setup that fails or is refused for bad input.
_IN_THE_SETUP = re.compile(r"note:\s+in\s+the\s+setup\s+of|setup\s+failed\s+the\s+setup\s+of")
_INTERRUPTED = 130


class Session:
    """One call of `check` or `guard`."""

    def __init__(
        self, client: object, options: Mapping[str, Any], test_variables: Mapping[str, str], directory: Path
    ) -> None:
        self.binary = _binary.find()
        self.options = _flags.validated(options)
        self.scenario = Scenario(client, self.options, test_variables)
        self.directory = directory

    def run(self, test: str | None, out: Path, trace: Path | None) -> Passed | CheckError:
        """Checks the scenario, or guards the trace, in a folder under `out`."""
        functions = "_and_".join(dict.fromkeys(call.name for call in self.scenario.calls))
        name = self.options.get("name") or (test.partition("::")[2] if test else functions)
        name = " ".join(name.split())
        if trace:
            for keyword in self.options.keys() & {*SearchFlags.__annotations__, "json_to"}:
                raise TypeError(f"`guard` does not take `{keyword}`")
            name = _scenario_of(trace) or name
        with _folder.claimed(Path(self.options.get("out", out)).absolute(), test or name) as folder:
            try:
                verdict = self._attempt(folder, name, trace)
                if verdict.text == A_CALL_SKIPS:
                    # Orders that leave calls out are many, and most checks need none.
                    self.scenario.job["may_leave_out"] = True
                    verdict = self._attempt(folder, name, trace)
                if isinstance(verdict, Passed) and self._may_hide_a_refusal(folder):
                    verdict = self._with_success_declared(verdict, folder, name, trace)
            except BaseException:
                self._tidy(folder)
                raise
            if isinstance(verdict, Passed):
                self._tidy(folder)
                if not (folder / CONFIG).exists():
                    verdict.text = re.sub(r"\n +reproduce +.*", "", verdict.text)
            return verdict

    def _may_hide_a_refusal(self, folder: Path) -> bool:
        """Whether a client that has returned None may have been matched with one that skips or fails."""
        is_compared = "invariant" not in self.options and "serial" not in self.options.get("without", ())
        may_give_up = self.scenario.job["may_fail"] or (folder / SKIPPED).exists()
        return is_compared and may_give_up and (folder / RETURNED_NONE).exists()

    def _with_success_declared(self, first: Passed, folder: Path, name: str, trace: Path | None) -> Passed | CheckError:
        """Searches again. Results from the start would clutter counterexamples, and turn off the warning on output."""
        self.scenario.job["declares_success"] = True
        second = self._attempt(folder, name, trace)
        if not isinstance(second, Passed) or not first.traces:
            return second
        # The first search has warnings or notices, and their traces need its job.
        self.scenario.job["declares_success"] = False
        self.scenario.write(folder, name)
        return first

    def _attempt(self, folder: Path, name: str, trace: Path | None) -> Passed | CheckError:
        for leftover in (REFUSAL, RETURNED_NONE, SKIPPED, _REPORT):
            (folder / leftover).unlink(missing_ok=True)
        config = self.scenario.write(folder, name)
        if "save" in self.options:
            _save(Path(self.options["save"]), config)
        if trace:
            arguments = ["replay", "--guard", self._shown(trace)]
        else:
            arguments = ["check", f"--out={self._shown(folder)}", f"--json-to={folder / _REPORT}", "--", name]
        arguments[1:1] = _flags.command_flags(self.options)
        arguments[:0] = ["--config", self._shown(folder / CONFIG)]
        code, text = _binary.run(self.binary, arguments, self.directory, name)
        if code == _INTERRUPTED:
            raise KeyboardInterrupt
        if (folder / REFUSAL).exists():
            return NotCheckable(for_log((folder / REFUSAL).read_text(encoding="utf-8")))
        if code in _BAD_INPUT:
            if _IN_THE_SETUP.search(text):
                return NotCheckable(text.removeprefix("error: "))
            raise ValueError(text.removeprefix("error: "))
        if code not in _VERDICTS:
            return CheckError(f"overtake has ended with code {code}\n{text}")
        if trace:
            return _VERDICTS[code](text)
        report = json.loads((folder / _REPORT).read_bytes())["scenarios"][0]
        if "json_to" in self.options:
            shutil.copyfile(folder / _REPORT, self.options["json_to"])
        files = [entry["file"] for entry in report["findings"] + report["warnings"] + report["notices"]]
        traces = [(self.directory / file).resolve() for file in dict.fromkeys(files) if file]
        return _VERDICTS[code](text, report, traces)

    def _shown(self, path: Path) -> str:
        return str(path.relative_to(self.directory) if path.is_relative_to(self.directory) else path)

    def _tidy(self, folder: Path) -> None:
        """Removes the folder, unless a trace or a saved scenario needs its files."""
        if "save" not in self.options and not any(folder.rglob("*.trace")):
            for file in (CONFIG, JOB, REFUSAL, RETURNED_NONE, SKIPPED, _REPORT):
                (folder / file).unlink(missing_ok=True)
            _private.remove(_private.path_for(folder))
            with contextlib.suppress(OSError):
                folder.rmdir()


def _scenario_of(trace: Path) -> str | None:
    """The name in a trace. A guard takes it over, because its test has another name than the one that found the bug."""
    if not trace.is_file():
        raise FileNotFoundError(f"there is no trace {trace}")
    data = trace.read_bytes()
    text = data.decode("utf-16" if data.startswith((b"\xff\xfe", b"\xfe\xff")) else "utf-8", errors="replace")
    found = re.search(r"^[\s>]*scenario: (.+)", text, re.MULTILINE)
    return found[1].strip() if found else None


def _save(path: Path, config: str) -> None:
    if path.exists() and not path.read_text(errors="replace").startswith(_SAVED):
        raise ValueError(f"refusing to overwrite {path}, which no check has written; give `save` a new file")
    path.write_text(_SAVED + config, encoding="utf-8")
