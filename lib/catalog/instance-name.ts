/**
 * Returns the name under which people see an instance: `CONTAINER@NODE`, or `ID@NODE` unless the ID has the registrator's
 * form HOST:CONTAINER:PORT.
 */
export function shortInstanceName({ ID, Node }: { readonly ID: string; readonly Node: string }): string {
	return `${/^[^:]+:([^:]+):\d+$/.exec(ID)?.[1] ?? ID}@${Node}`;
}
