/** A test case and its result. */
export interface Outcome {
	readonly file: string;
	readonly name: string;
	/** The reason why it failed, or undefined if it passed. */
	readonly failure: string | undefined;
}

/** Returns the results as JUnit XML, with one suite per file. */
export function junitReport(outcomes: readonly Outcome[]): string {
	const suites = [...new Set(outcomes.map(({ file }) => file))].map((file) => {
		const cases = outcomes.filter((outcome) => outcome.file === file);
		const failures = cases.filter(({ failure }) => failure !== undefined).length;
		const lines = cases.map(({ name, failure }) => {
			const head = `\t\t<testcase classname="${escapeXml(file)}" name="${escapeXml(name)}"`;
			return failure === undefined ? `${head}/>` : `${head}><failure>${escapeXml(failure)}</failure></testcase>`;
		});
		return `\t<testsuite name="${escapeXml(file)}" tests="${cases.length}" failures="${failures}">\n${lines.join("\n")}\n\t</testsuite>`;
	});

	return `<?xml version="1.0" encoding="UTF-8"?>\n<testsuites>\n${suites.join("\n")}\n</testsuites>\n`;
}

/** Escapes a text for XML. Most control characters are removed, because XML 1.0 cannot represent them. */
function escapeXml(text: string): string {
	const printable = [...text].filter((character) => character >= " " || "\t\n\r".includes(character)).join("");
	return printable.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;").replaceAll('"', "&quot;");
}
