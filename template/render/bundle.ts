/** One file of a bundle. */
export interface BundledFile {
	/** Index of the template in the group. */
	readonly member: number;
	readonly destination: string;
	readonly text: string;
}

/**
 * Combines several files into one text, because the runner compares, delays and writes texts without knowing what they
 * contain.
 */
export function bundleText(files: readonly BundledFile[]): string {
	return JSON.stringify(files.map(({ member, destination, text }) => [member, destination, text]));
}

/** Returns the files in a text that `bundleText` has created. */
export function parseBundle(text: string): readonly BundledFile[] {
	const rows = JSON.parse(text) as readonly (readonly [number, string, string])[];
	return rows.map(([member, destination, content]) => ({ member, destination, text: content }));
}
