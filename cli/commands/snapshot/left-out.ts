import { policyTemplates } from "../../../agent/security/policy/index.ts";
import { Reader, readValue, type Value } from "../../../lib/msgpack/index.ts";
import { listWithMore } from "../../../lib/text/lists.ts";
import { consulInternalRecords, consulRecordsRestored } from "../../../protocol/consul-records.ts";
import { consulRecords } from "./consul-records.ts";
import { isDiscoState, stateRecords } from "./state-records.ts";

/**
 * Counts, by kind, the records that disco leaves out when it restores a Consul snapshot. Records that Consul's servers
 * create for their own use are not counted.
 */
export function countLeftOutRecords(state: Uint8Array): ReadonlyMap<string, number> {
	const counts = new Map<string, number>();
	if (isDiscoState(state)) return counts;

	for (const { name, value } of consulRecords(state)) {
		const kind = getOmittedKind(name, value);
		if (kind !== undefined) counts.set(kind, (counts.get(kind) ?? 0) + 1);
	}
	return counts;
}

/** A Consul record that disco restores, but that will not work as it did before. */
export interface UnusableRecord {
	readonly code: string;
	readonly text: string;
	readonly advice: string;
}

/** Maximum number of names that one warning lists. */
const namesMax = 5;

/**
 * Returns the auth methods, tokens and roles in a Consul snapshot that will no longer work, with one entry per cause.
 */
export function findUnusableRecords(state: Uint8Array): readonly UnusableRecord[] {
	if (isDiscoState(state)) return [];

	const recordsByCause = new Map<string, { readonly cause: UnusableRecord; readonly names: string[] }>();
	for (const { name: type, value } of consulRecords(state)) {
		for (const cause of findCauses(type, value)) {
			const entry = recordsByCause.get(cause.text) ?? { cause, names: [] };
			entry.names.push(JSON.stringify(stringField(value, type === "ACLToken" ? "AccessorID" : "Name")));
			recordsByCause.set(cause.text, entry);
		}
	}

	return [...recordsByCause.values()].map(({ cause, names }) => ({
		...cause,
		text: `${cause.text}: ${listWithMore(names, namesMax)}`,
	}));
}

/**
 * Yields the reasons why a record will not work in disco. Each text is later completed with the names of the affected
 * records.
 */
function* findCauses(type: string, value: Value): Generator<UnusableRecord> {
	if (type === "ACLAuthMethod") yield* authMethodCauses(value);
	if (type !== "ACLToken" && type !== "ACLRole") return;

	for (const link of asList(fieldOf(value, "TemplatedPolicies"))) {
		const template = stringField(link, "TemplateName");
		if (policyTemplates.some(({ name }) => name === template)) continue;
		yield {
			code: "TEMPLATE_UNKNOWN",
			text: `disco does not support the template ${JSON.stringify(template)}, so these ${type === "ACLToken" ? "tokens" : "roles"} get no permissions from it`,
			advice: "attach a policy with the required rules instead",
		};
	}
}

function* authMethodCauses(method: Value): Generator<UnusableRecord> {
	const type = stringField(method, "Type");
	if (type !== "jwt") {
		yield {
			code: "AUTH_METHOD_UNSUPPORTED",
			text: `disco does not support the type ${JSON.stringify(type)}, so logins with these auth methods will fail`,
			advice: 'configure the affected programs to use an ACL token or an auth method of type "jwt"',
		};
		return;
	}

	// Consul ignores the case of the configuration's keys, so look them up case-insensitively.
	const config = Object.entries(asMap(fieldOf(method, "Config")));
	const setting = (lowercaseName: string) => config.find(([key]) => key.toLowerCase() === lowercaseName)?.[1];

	const usesDiscovery = asString(setting("oidcdiscoveryurl")) !== "";
	const audiences = setting("boundaudiences");
	const hasAudiences = asList(audiences).length > 0 || asString(audiences) !== "";
	if (!usesDiscovery || hasAudiences) return;

	yield {
		code: "AUTH_METHOD_AUDIENCES",
		text: "logins with a JWT that has an audience (aud) will be rejected, because these auth methods use OIDC discovery without BoundAudiences",
		advice: "add BoundAudiences to each auth method, or start the servers with -compat",
	};
}

/** Returns a line for each part of a snapshot that disco leaves out, or that will not work. */
export function formatRestoreWarnings(state: Uint8Array): string {
	const kinds = [...countLeftOutRecords(state)].map(([name, count]) => `${name}=${count}`).join(", ");
	return [
		...(kinds === "" ? [] : [`Left out, because disco has no service mesh: ${kinds}\n`]),
		...findUnusableRecords(state).map(({ text, advice }) => `Warning: ${text}; ${advice}\n`),
		...(hasSecrets(state) ? [`Note: ${secretsNote}\n`] : []),
	].join("");
}

const secretsNote =
	"the snapshot has secret keys, which only its own cluster can decrypt, or one that is restored with its identity.json";

function hasSecrets(state: Uint8Array): boolean {
	if (isDiscoState(state)) for (const { name } of stateRecords(state)) if (name === "secret-kv") return true;
	return false;
}

/** Returns the name under which a record is reported as left out, or undefined if the record is not reported. */
function getOmittedKind(name: string, value: Value): string | undefined {
	if (name === "Register") return leftOutRegistration(value);
	if (name === "ConfigEntry") return `ConfigEntry ${readConfigEntryKind(value)}`;
	// Tokens from Consul versions before 1.4 have no accessor ID, and are not restored.
	if (name === "ACLToken") return stringField(value, "AccessorID") === "" ? "legacy ACLToken" : undefined;
	return consulRecordsRestored.has(name) || consulInternalRecords.has(name) ? undefined : name;
}

/**
 * Returns a name for the part of a catalog registration that is left out, or undefined if it is restored completely.
 * disco drops the services of peered clusters, and the settings of proxies and gateways.
 */
function leftOutRegistration(value: Value): string | undefined {
	if (stringField(value, "PeerName") !== "") return "Register of a peer";
	const kind = stringField(fieldOf(value, "Service"), "Kind");
	return kind === "" ? undefined : `settings of ${kind}`;
}

/** Returns the kind of a configuration entry. The entry is nested msgpack data, whose first value is the kind. */
function readConfigEntryKind(value: Value): string {
	return value instanceof Uint8Array ? asString(readValue(new Reader(value))) : "";
}

function fieldOf(value: Value | undefined, name: string): Value | undefined {
	return asMap(value)[name];
}

function asList(value: Value | undefined): readonly Value[] {
	return Array.isArray(value) ? value : [];
}

function asMap(value: Value | undefined): { readonly [key: string]: Value } {
	const isMap = typeof value === "object" && value !== null && !Array.isArray(value) && !(value instanceof Uint8Array);
	return isMap ? (value as { readonly [key: string]: Value }) : {};
}

function stringField(value: Value | undefined, name: string): string {
	return asString(fieldOf(value, name));
}

function asString(value: Value | undefined): string {
	return value instanceof Uint8Array ? Buffer.from(value).toString() : "";
}
