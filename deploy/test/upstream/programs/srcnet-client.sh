from_pypi ska-src-ef-broker-client==0.1.0
