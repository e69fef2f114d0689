# The oldest that we serve: Python, pip and setuptools as Red Hat 9 has them. These versions are the point, so they stay.
from_conda python=3.9 pip setuptools wheel cloudpickle
"$directory/bin/python" -m pip download --quiet --no-deps --dest "$directory/wheels" pip==21.2.3 setuptools==53.0.0
rm -r "$directory/lib/python3.9/ensurepip/_bundled"
cp -r "$directory/wheels" "$directory/lib/python3.9/ensurepip/_bundled"
