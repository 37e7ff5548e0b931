/** Whether tests run many rounds and seeds, as in `npm run explore`. */
export const isExploring = process.env["DISCO_EXPLORE"] !== undefined;
