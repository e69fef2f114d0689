from_pypi jupyterlab==4.7.0 notebook==7.7.0
# The page asks for no news, updates or extensions, and the test can give it commands.
mkdir -p "$directory/etc/jupyter/labconfig"
cat >"$directory/etc/jupyter/labconfig/page_config.json" <<END
{
  "disabledExtensions": {"@jupyterlab/apputils-extension:announcements": true, "@jupyterlab/extensionmanager-extension": true},
  "exposeAppInBrowser": true
}
END
