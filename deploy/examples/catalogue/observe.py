"""Simulates the tutorial's observation: 200 FITS images in images/, with five stars each.

As can happen in a download, image 117 is cut off. `observe.py 117` writes it whole.
"""

import math
import os
import random
import struct
import sys

SIZE = 100  # pixels on a side
BLOCK = 2880  # FITS files consist of blocks of so many bytes


def image(number: int) -> bytes:
    draw = random.Random(number)
    pixels = [draw.gauss(100, 3) for _ in range(SIZE * SIZE)]
    for star in range(5):
        x, y, peak = 10 + 20 * star, draw.randint(10, 90), draw.uniform(200, 2000)
        for dy in range(-8, 9):
            for dx in range(-8, 9):
                pixels[(y + dy) * SIZE + x + dx] += peak * math.exp(-(dx * dx + dy * dy) / 4.5)
    cards = {
        "SIMPLE": "T", "BITPIX": -32, "NAXIS": 2, "NAXIS1": SIZE, "NAXIS2": SIZE,
        "CTYPE1": "'RA---TAN'", "CRPIX1": 50, "CRVAL1": round(150 + number % 20 * 0.03, 2), "CDELT1": -0.0003,
        "CTYPE2": "'DEC--TAN'", "CRPIX2": 50, "CRVAL2": round(2 + number // 20 * 0.03, 2), "CDELT2": 0.0003,
    }
    header = "".join(card(key, str(value)) for key, value in cards.items()) + "END"
    data = struct.pack(f">{len(pixels)}f", *pixels)
    return header.ljust(BLOCK).encode() + data + bytes(-len(data) % BLOCK)


def card(key: str, value: str) -> str:
    is_text = value.startswith("'")
    return f"{key:8}= {value if is_text else value.rjust(20)}".ljust(80)


def write(number: int, content: bytes) -> None:
    with open(f"images/field{number:03}.fits", "wb") as file:
        file.write(content)


if __name__ == "__main__":
    os.makedirs("images", exist_ok=True)
    for number in map(int, sys.argv[1:]) if sys.argv[1:] else range(1, 201):
        whole = number != 117 or len(sys.argv) > 1
        write(number, image(number) if whole else image(number)[:2 * BLOCK])
