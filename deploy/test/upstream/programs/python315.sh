from_conda python==3.15.1 pip setuptools wheel cloudpickle
# For the tests' package indexes.
"$directory/bin/python" -m pip download --quiet --no-deps --dest "$directory/wheels" pip setuptools
