# CASA has wheels for few versions of Python, so that version stays also with LATEST.
from_conda python=3.12 pip openldap libcurl
from_pypi casatools==6.7.6.14 casatasks==6.7.6.14 casaconfig casadata six
packages=$directory/lib/python3.12/site-packages
# The wheel's copies of these libraries need Red Hat's libcrypto. Those of conda-forge take their place.
for library in libssl.so.3 libldap.so.2 liblber.so.2; do
	find "$packages/casatools" -name "$library" -exec ln -sf "$directory/lib/$library" {} \;
done
# The file for CASASITECONFIG. Without it CASA downloads its data.
cat >"$directory/casasiteconfig.py" <<END
measurespath = "$packages/casadata/__data__"
measures_auto_update = False
data_auto_update = False
skipnetworkcheck = True
END
