# Starts the Jupyter that is here. $1 is its configuration.
set -e
own=${TMPDIR:-/tmp}/starling-notebook
mkdir -p "$own"
if [ ! -w "${HOME:-/nowhere}" ]; then
  export HOME="$own"
fi
printf %s "$1" >"$own/configure.py"
if [ -d "${STARLING_INPUT:-/input}" ] && [ ! -e input ] && [ "$NOTEBOOK_INPUT_LINK" != no ]; then
  ln -s "${STARLING_INPUT:-/input}" input
fi
for program in jupyter-lab jupyter-notebook; do
  if command -v "$program" >/dev/null; then
    exec "$program" --config="$own/configure.py"
  fi
done
echo "Jupyter isn't installed here: neither jupyter-lab nor jupyter-notebook is in $PATH" >&2
exit 127
