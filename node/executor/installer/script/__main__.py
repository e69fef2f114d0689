"""Installs a job's requirements. It runs in the job's sandbox, since packages run code.

It reads order.json beside it. With the argument "check" it prints what this machine can install, as JSON.
Otherwise it installs, and its last line says what has failed.
"""

import sys

if sys.version_info < (3, 8):
    sys.exit("its python3 is older than 3.8")
sys.dont_write_bytecode = True


def main() -> None:
    from build import provide  # an older Python can't read these modules
    from check import check
    from commands import Failure, prepare_environment
    from order import read_order

    order = read_order()
    prepare_environment()
    try:
        (check if sys.argv[1:] == ["check"] else provide)(order)
    except Failure as failure:
        print("the requirements can't be installed:", order.hide_secrets(failure.reason), file=sys.stderr)
        sys.exit(failure.status)


if __name__ == "__main__":
    main()
