from_pypi uv==0.14.0
# uv refuses Debian's wheels of these.
"$directory/bin/python" -m pip download --quiet --no-deps --dest "$directory/wheels" $(pinned pip==25.3) setuptools==80.9.0
