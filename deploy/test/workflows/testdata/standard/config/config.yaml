data: data
unit: config/unit.txt
epoch: B1950
