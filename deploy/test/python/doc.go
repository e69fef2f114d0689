// Package python tests the Python package of api/python as users get it: installed with pip, against three nodes.
package python
