/**
 * Returns the display name of an instance: `CONTAINER@NODE` if its ID has the registrator's format HOST:CONTAINER:PORT,
 * and otherwise `ID@NODE`.
 */
export function shortInstanceName({ ID, Node }: { readonly ID: string; readonly Node: string }): string {
	const containerName = /^[^:]+:([^:]+):\d+$/.exec(ID)?.[1];
	return `${containerName ?? ID}@${Node}`;
}
