import { nearest } from "../../lib/text/nearest.ts";

/** Maps commands that users might guess, or know from other programs, to the matching disco commands. */
const synonyms: Readonly<Record<string, string>> = {
	"disco config": "disco validate",
	"disco delete": "disco kv delete",
	"disco deregister": "disco services deregister",
	"disco env": "disco-env",
	"disco export": "disco kv export",
	"disco get": "disco kv get",
	"disco health": "disco status",
	"disco import": "disco kv import",
	"disco keys": "disco kv get -keys",
	"disco list": "disco services",
	"disco log": "disco monitor",
	"disco logs": "disco monitor",
	"disco ls": "disco services",
	"disco node": "disco catalog nodes",
	"disco nodes": "disco catalog nodes",
	"disco ps": "disco services list",
	"disco put": "disco kv put",
	"disco raft": "disco operator raft",
	"disco register": "disco services register",
	"disco registrator": "disco-registrator",
	"disco restore": "disco snapshot restore",
	"disco run": "disco agent",
	"disco save": "disco snapshot save",
	"disco server": "disco agent -server",
	"disco service": "disco services",
	"disco set": "disco kv put",
	"disco start": "disco agent",
	"disco template": "disco-template",
	"disco catalog instances": "disco services NAME",
	"disco catalog service": "disco catalog services",
	"disco kv copy": "disco kv cp",
	"disco kv del": "disco kv delete",
	"disco kv history": "disco kv log",
	"disco kv keys": "disco kv get -keys",
	"disco kv list": "disco kv get -keys",
	"disco kv ls": "disco kv get -keys",
	"disco kv move": "disco kv mv",
	"disco kv remove": "disco kv delete",
	"disco kv rename": "disco kv mv",
	"disco kv rm": "disco kv delete",
	"disco kv set": "disco kv put",
	"disco kv undo": "disco kv rollback",
	"disco kv write": "disco kv put",
	"disco services ls": "disco services list",
	"disco services rm": "disco services deregister",
	"disco services remove": "disco services deregister",
	"disco snapshot create": "disco snapshot save",
	"disco snapshot load": "disco snapshot restore",
};

const noMeshReason = "disco has no service mesh";
/** Consul commands that disco does not have, with the reason. */
const unsupportedCommands: Readonly<Record<string, string>> = {
	"disco intention": noMeshReason,
	"disco peering": `${noMeshReason}; datacenters are connected with disco join -wan`,
};

/**
 * Returns the suggestion for an unknown command, or undefined if no command has a similar name. `path` is the parent
 * command, such as `disco kv`, and `known` lists its subcommands.
 */
export function suggestCommand(path: string, name: string, known: readonly string[]): string | undefined {
	const typed = `${path} ${name.toLowerCase()}`;
	const reason = Object.hasOwn(unsupportedCommands, typed) ? unsupportedCommands[typed] : undefined;
	if (reason !== undefined) return reason;

	const synonym = Object.hasOwn(synonyms, typed) ? synonyms[typed] : undefined;
	if (synonym !== undefined) return `did you mean "${synonym}"?`;

	const lowercaseName = name.toLowerCase();
	const isAbbreviatedAs = (command: string) => name.length > 2 && command.startsWith(lowercaseName);
	const similar = nearest(lowercaseName, known) ?? known.find(isAbbreviatedAs);
	return similar === undefined ? undefined : `did you mean "${path} ${similar}"?`;
}
