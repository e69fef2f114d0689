auth: {proposals: [{group: "proposals/{proposal}"}]}
