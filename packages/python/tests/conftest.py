import pytest


@pytest.fixture(autouse=True)
def traces_in_a_temporary_folder(overtake, tmp_path):
    overtake._out = tmp_path / "findings"
