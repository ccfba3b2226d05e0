"""The folder of a check that an earlier release has written still replays."""

import pickle
import shutil
import subprocess
import sys
from pathlib import Path

import overtake_checker
from overtake_checker import _binary

FIXTURE = Path(__file__).parents[3] / "tests/compat/4cf6d577/packages/python"


def test_a_job_with_variables_and_django_settings_replays(tmp_path):
    project = shutil.copytree(FIXTURE, tmp_path / "python")
    folder = project / "findings/count"
    moves = {
        "/tmp/recorded/python": project,
        "/tmp/recorded/site": Path(overtake_checker.__file__).parents[1],
        "/tmp/recorded/venv/bin/python": sys.executable,
    }

    def moved(text):
        for old, new in moves.items():
            text = text.replace(old, str(new))
        return text

    config = folder / "overtake.toml"
    config.write_text(moved(config.read_text()))
    job = pickle.loads((folder / "job.pickle").read_bytes())
    job["path"] = sys.path
    for module in job["modules"].values():
        module["file"] = moved(module["file"])
    (folder / "job.pickle").write_bytes(pickle.dumps(job))

    command = [_binary.find(), "--config", config, "replay", *folder.glob("*.trace")]
    replay = subprocess.run(command, capture_output=True, text=True)
    assert replay.returncode == 0, replay
    assert "SET visits 7" in replay.stdout
