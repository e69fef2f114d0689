#!/bin/sh
# Finds the sources in the image $1, and writes them to the catalogue $2.
printf '%s\n' ALPHA_J2000 DELTA_J2000 FLUX_AUTO >"$TMPDIR/columns"
exec source-extractor "$1" -c /usr/share/source-extractor/default.sex \
    -PARAMETERS_NAME "$TMPDIR/columns" -FILTER N -DETECT_THRESH 5 \
    -CATALOG_NAME "$2" -CATALOG_TYPE ASCII -VERBOSE_TYPE QUIET
