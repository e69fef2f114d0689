#!/bin/sh
# Makes a disposable machine a centre before Starling comes: Slurm with munge and accounting, the logins ada and ben,
# their scratch directories, and a project. It does what the packages' own scripts would have done.
set -eu
pwconv
grpconv
for account in munge mysql; do useradd --system --user-group $account; done
useradd --system --user-group --uid 64030 slurm 2>/dev/null
for kind in auth account session; do echo "$kind required pam_unix.so" >/etc/pam.d/common-$kind; done
cp /etc/pam.d/common-session /etc/pam.d/common-session-noninteractive
: >/etc/pam.d/common-password

groupadd p1
useradd --user-group --groups p1 ada
useradd --user-group ben
for login in ada ben; do install -d -o $login -m 700 /scratch/$login; done
install -d /apps /project
install -d -g p1 -m 2770 /project/p1

install -d -o munge -m 700 /etc/munge /var/log/munge
install -d -o munge -m 711 /var/lib/munge
head -c 128 /dev/urandom | install -o munge -m 600 /dev/stdin /etc/munge/munge.key
install -d -o mysql /run/mysqld /var/lib/mysql
mariadb-install-db --no-defaults --user=mysql --datadir=/var/lib/mysql --skip-name-resolve >/dev/null
systemd-run --quiet mariadbd --no-defaults --user=mysql --datadir=/var/lib/mysql --skip-networking --socket=/run/mysqld/mysqld.sock
until mariadb --no-defaults -e 'CREATE USER slurm@localhost IDENTIFIED VIA unix_socket; GRANT ALL ON *.* TO slurm@localhost' 2>/dev/null; do sleep 0.2; done

install -d -o slurm /var/spool/slurmctld /var/log/slurm
install -o slurm -m 600 /dev/stdin /etc/slurm/slurmdbd.conf <<END
DbdHost=localhost
SlurmUser=slurm
StorageType=accounting_storage/mysql
StorageUser=slurm
END
cat >/etc/slurm/slurm.conf <<END
ClusterName=centre
SlurmctldHost=$(hostname)
SlurmUser=slurm
StateSaveLocation=/var/spool/slurmctld
ProctrackType=proctrack/linuxproc
SelectType=select/cons_tres
SelectTypeParameters=CR_Core_Memory
SlurmdParameters=config_overrides
PrivateData=jobs
AccountingStorageType=accounting_storage/slurmdbd
AccountingStorageEnforce=associations
NodeName=$(hostname) CPUs=8 RealMemory=16384
PartitionName=astro Nodes=ALL Default=YES
END
systemctl start munge slurmdbd
until sacctmgr --immediate add cluster centre >/dev/null 2>&1; do sleep 0.2; done
sacctmgr --immediate add account pulsars
sacctmgr --immediate add user ada,ben account=pulsars
systemctl start slurmctld slurmd
until sinfo -h -o %t | grep -q idle; do sleep 0.2; done
