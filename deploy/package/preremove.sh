#!/bin/sh
# An upgrade ("upgrade" on Debian, 1 on Red Hat) goes on: the new package restarts the units.
set -e
case $1 in upgrade | 1) exit 0 ;; esac
if [ -d /run/systemd/system ]; then systemctl disable --now starling.service starling-executor.service starling-slurm.service; fi
