#!/bin/sh
# Makes the users of the units. Who hasn't configured a node gets none started.
set -e
if command -v systemd-sysusers >/dev/null; then systemd-sysusers starling.conf; fi
if [ -d /run/systemd/system ]; then
	systemctl daemon-reload
	systemctl try-restart starling.service starling-executor.service starling-slurm.service
fi
