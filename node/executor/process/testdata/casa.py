"""What TestRealCASA does with CASA: casa.py memory | cube | scratch INDEX."""
import os
import sys
import time

import casatasks
import casatools


def memory() -> None:
    print(casatools.utils.utils().hostinfo()["memory"]["available"] // 1024)


def cube() -> None:
    """Images a cube that doesn't fit into 1 GiB at once."""
    simulator, measures = casatools.simulator(), casatools.measures()
    simulator.open("obs.ms")
    simulator.setconfig(
        telescopename="VLA", x=[0, 90, -300, 500], y=[0, 400, 120, -250], z=[0] * 4, dishdiameter=[25] * 4,
        mount=["alt-az"], antname=list("abcd"), coordsystem="local", referencelocation=measures.observatory("VLA"))
    simulator.setspwindow(spwname="L", freq="1.4GHz", deltafreq="1MHz", freqresolution="1MHz", nchannels=4, stokes="RR LL")
    simulator.setfeed("perfect R L")
    simulator.setfield(sourcename="field", sourcedirection=measures.direction("J2000", "10deg", "40deg"))
    simulator.settimes(integrationtime="600s", usehourangle=True, referencetime=measures.epoch("UTC", "2020/01/01"))
    simulator.observe("field", "L", starttime="-2h", stoptime="2h")
    simulator.close()
    casatasks.tclean(vis="obs.ms", imagename="cube", specmode="cube", imsize=2560, cell="10arcsec")
    print(*casatasks.imhead("cube.image")["shape"])


def scratch(index: str) -> None:
    """Copies an image again and again, while another job does the same in this directory."""
    image = casatools.image()
    image.fromshape(f"in{index}", [64, 64, 1, 2])
    image.set(float(index))
    image.close()
    while not (os.path.exists("in1") and os.path.exists("in2")):
        time.sleep(0.01)
    means = set()
    for turn in range(40):
        casatasks.immath(imagename=f"in{index}", chans="0", expr="IM0", outfile=f"out{index}-{turn}")
        means.add(casatasks.imstat(f"out{index}-{turn}")["mean"][0])
    print(*means)


globals()[sys.argv[1]](*sys.argv[2:])
