"""Writes four tiny Measurement Sets into north/ and south/. Each has two sources, noise and interference."""

import os
from typing import Any

import numpy as np
from casacore import tables  # type: ignore[import]

ANTENNAS, TIMES, CHANNELS = 12, 24, 16
FREQUENCIES = 1.4e9 + 1e6 * np.arange(CHANNELS)
LIGHT = 299792458.0
ARCSEC = np.radians(1 / 3600)


def fill(name: str, **columns: Any) -> None:
    with tables.table(name, readonly=False, ack=False) as table:
        table.addrows(len(next(iter(columns.values()))))
        for column, values in columns.items():
            table.putcol(column, np.array(values))


def observe(name: str, field: int) -> None:
    random = np.random.default_rng(field)
    first, second = (np.tile(antennas, TIMES) for antennas in np.triu_indices(ANTENNAS, 1))
    rows = len(first)
    step = np.arange(rows) // (rows // TIMES)
    uvw = random.normal(0, 300, (rows, 3)) * [1, 1, 0]

    data = random.normal(0, 2, (rows, CHANNELS, 2)) + 1j * random.normal(0, 2, (rows, CHANNELS, 2))
    for flux, east, north in (1.0, 60 * field, 120), (0.5, -240, -60 * field):
        delay = uvw @ [east, north, 0] * ARCSEC / LIGHT
        data += flux * np.exp(2j * np.pi * np.outer(delay, FREQUENCIES))[..., None]
    data[:, 5] += 1000 * np.exp(2j * np.pi * random.random((rows, 1)))  # a transmitter, which hides both sources

    os.makedirs(os.path.dirname(name), exist_ok=True)
    tables.default_ms(name, tables.maketabdesc(tables.makearrcoldesc("DATA", 0j, shape=[CHANNELS, 2], valuetype="complex"))).close()
    fill(name, DATA=data, FLAG=np.zeros(data.shape, bool), UVW=uvw, ANTENNA1=first, ANTENNA2=second,
         TIME=5.3e9 + 8.0 * step, INTERVAL=[8.0] * rows, WEIGHT=np.ones((rows, 2)), SIGMA=np.ones((rows, 2)))
    fill(name + "/ANTENNA", NAME=[f"m{n:03}" for n in range(ANTENNAS)],
         POSITION=random.normal([5109e3, 2007e3, -3239e3], 200, (ANTENNAS, 3)))
    centre = np.radians([[[150.0 + field, -30.0]]])
    fill(name + "/FIELD", NAME=[f"field{field}"], PHASE_DIR=centre, DELAY_DIR=centre, REFERENCE_DIR=centre)
    widths = [[1e6] * CHANNELS]
    fill(name + "/SPECTRAL_WINDOW", NUM_CHAN=[CHANNELS], CHAN_FREQ=[FREQUENCIES], REF_FREQUENCY=FREQUENCIES[:1],
         CHAN_WIDTH=widths, EFFECTIVE_BW=widths, RESOLUTION=widths)
    fill(name + "/POLARIZATION", NUM_CORR=[2], CORR_TYPE=[[9, 12]], CORR_PRODUCT=[[[0, 0], [1, 1]]])  # XX and YY
    fill(name + "/DATA_DESCRIPTION", SPECTRAL_WINDOW_ID=[0], POLARIZATION_ID=[0])
    fill(name + "/OBSERVATION", TELESCOPE_NAME=["example"])


for number, directory in enumerate(["north", "north", "south", "south"], 1):
    observe(f"{directory}/field{number}.ms", number)
