"""Merges the catalogues below a directory into catalogue.csv."""

import pathlib
import sys

catalogues = sorted(pathlib.Path(sys.argv[1]).rglob("*.cat"), key=lambda path: path.name)
rows = [[path.stem, *line.split()] for path in catalogues for line in path.read_text().splitlines()]
with open("catalogue.csv", "w") as merged:
    for row in [["image", "ra", "dec", "flux"], *rows]:
        print(*row, sep=",", file=merged)
print(len(rows), "sources in", len(catalogues), "images")
