/** Ends the name of a test that is skipped because it runs only in the release suite. */
export const releaseOnlyMark = " (runs in the release suite)";
