/**
 * Each row lists the spellings of one option in our programs. They differ because each program keeps the flags of the
 * tool that it replaces.
 */
const equivalentFlags: readonly (readonly string[])[] = [
	["http-addr", "consul-addr"],
	["token", "consul-token"],
	["token-file", "consul-token-file"],
	["ca-file", "consul-ssl-ca-cert"],
	["ca-path", "consul-ssl-ca-path"],
	["client-cert", "consul-ssl-cert"],
	["client-key", "consul-ssl-key"],
	["tls-server-name", "consul-ssl-server-name"],
	["config", "config-file"],
	["config", "config-dir"],
	["dry", "dry-run"],
];

/** Returns this program's spelling of an option that another of our programs calls `unknown`, if it has that option. */
export function findEquivalentFlag(unknown: string, known: { has(name: string): boolean }): string | undefined {
	const spellings = equivalentFlags.filter((row) => row.includes(unknown)).flat();
	return spellings.find((name) => known.has(name));
}
