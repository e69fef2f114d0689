// @ts-check
// The options of a job. They go beside its request: as headers to the node, and as flags in a terminal.

/** @typedef {{member: string, header: string, flag: string, on?: string}} Description A row of options.json. */
/** @typedef {{member: string, header: string, value: string, flag: string[]}} Option */

/**
 * optionsIn returns the options that are set in a job's submission, or in an object with the same members.
 * @param {Description[]} table
 * @param {Record<string, unknown>} values
 * @returns {Option[]}
 */
export function optionsIn(table, values) {
  return table.filter(({ member }) => values[member]).map(({ member, header, flag, on }) => {
    const value = on ?? String(values[member]);
    return { member, header, value, flag: on ? [flag] : [flag, value] };
  });
}
