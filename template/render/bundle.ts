/**
 * One file of a bundle. A bundle is a single text that encodes all files of a template group or of a `for_each`
 * template.
 */
export interface BundledFile {
	/** The index within its group of the template that produced this file. */
	readonly member: number;
	readonly destination: string;
	readonly text: string;
}

/**
 * Encodes several files as a bundle. This is needed because the runner handles exactly one text per template, which it
 * compares, delays and writes without knowing what it contains.
 */
export function bundleText(files: readonly BundledFile[]): string {
	return JSON.stringify(files.map(({ member, destination, text }) => [member, destination, text]));
}

/** Returns the files in a text that `bundleText` has created. */
export function parseBundle(text: string): readonly BundledFile[] {
	const rows = JSON.parse(text) as readonly (readonly [number, string, string])[];
	return rows.map(([member, destination, content]) => ({ member, destination, text: content }));
}
