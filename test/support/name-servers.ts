import { Resolver } from "node:dns/promises";
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ProviderVariables } from "../../balancer/dns/variables.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { type Background, background, whileRunning } from "./programs.ts";
import { programPath } from "./tools.ts";

export const zoneSecret = btoa("the secret of a zone for tests..");
/** Each algorithm has a key of the same name that may update the zones. The key `reader` may not. */
export const tsigAlgorithms = ["hmac-sha1", "hmac-sha256", "hmac-sha512"];
const keys = [...tsigAlgorithms.map((each) => [each, each]), ["reader", "hmac-sha256"]];

export interface NameServerOptions {
	readonly host: string;
	readonly port: number;
	/** An existing directory. */
	readonly dir: string;
	/** The lines of each zone. They must give `ns` a loopback address. */
	readonly zones: Readonly<Record<string, readonly string[]>>;
}

export interface TestNameServer extends Background {
	/** A resolver that queries only this server. */
	readonly resolver: Resolver;
	/** The variables for the rfc2136 provider. */
	readonly env: Readonly<Record<string, string>>;
}

/** Starts Knot. With `peer`, its first zone is transferred to or from another Knot at port 53. */
export function startKnot(
	options: NameServerOptions,
	peer?: { readonly host: string; readonly role: "notify" | "master" },
): Promise<TestNameServer> {
	const dir = writeZones(options);
	const lines = [
		`server:\n  listen: ${options.host}@${options.port}\n  rundir: ${dir}\n  udp-workers: 1\n  tcp-workers: 2`,
		`database:\n  storage: ${dir}\nkey:`,
		...keys.map(([id, algorithm]) => `  - id: ${id}\n    algorithm: ${algorithm}\n    secret: ${zoneSecret}`),
		...(peer ? [`remote:\n  - id: peer\n    address: ${peer.host}\n    key: reader`] : []),
		`acl:\n  - id: write\n    key: [${tsigAlgorithms.join(", ")}]\n    action: update`,
		"  - id: read\n    key: reader\n    action: [transfer, notify]\nzone:",
		...Object.keys(options.zones).map(
			(name, at) =>
				`  - domain: ${name}\n    storage: ${dir}\n    acl: [write, read]${peer && at === 0 ? `\n    ${peer.role}: peer` : ""}`,
		),
	];

	writeFileSync(join(dir, "knot.conf"), `${lines.join("\n")}\n`);
	return ready(background(programPath("knotd"), ["-c", join(dir, "knot.conf")]), options);
}

/**
 * Starts BIND without recursion, validation or notifications, so that it contacts no other server. It listens only on
 * addresses that are assigned to an interface.
 */
export function startBind(options: NameServerOptions): Promise<TestNameServer> {
	const dir = writeZones(options);
	const writers = tsigAlgorithms.map((name) => `key ${name};`).join(" ");
	const lines = [
		`options { directory "${dir}"; pid-file none; session-keyfile none; recursion no; dnssec-validation no; notify no;`,
		`listen-on port ${options.port} { ${options.host}; }; listen-on-v6 { none; }; }; controls { };`,
		...keys.map(([id, algorithm]) => `key "${id}" { algorithm ${algorithm}; secret "${zoneSecret}"; };`),
		...Object.keys(options.zones).map(
			(name) => `zone "${name}" { type primary; file "${name}.zone"; allow-update { ${writers} }; };`,
		),
	];
	writeFileSync(join(dir, "named.conf"), `${lines.join("\n")}\n`);
	return ready(background(programPath("named"), ["-g", "-n", "1", "-c", join(dir, "named.conf")]), options);
}

/** Returns the dependencies for a provider that has only these variables and this resolver. */
export function providerDependencies(
	env: Readonly<Record<string, string | undefined>>,
	resolver: Resolver,
	clock = nodeClock,
) {
	return { variables: new ProviderVariables(env), resolver, hostsFile: "/dev/null", clock };
}

function writeZones({ dir: parent, zones }: NameServerOptions): string {
	const dir = mkdtempSync(join(parent, "dns-"));
	const head = ["$TTL 60", "@ SOA ns admin 1 60 60 6000 1", "@ NS ns"];
	for (const [name, lines] of Object.entries(zones))
		writeFileSync(join(dir, `${name}.zone`), `${[...head, ...lines].join("\n")}\n`);
	return dir;
}

async function ready(program: Background, { host, port, zones }: NameServerOptions): Promise<TestNameServer> {
	const resolver = new Resolver({ timeout: 2_000, tries: 2 });
	resolver.setServers([`${host}:${port}`]);

	await whileRunning([program], "the zones", () =>
		Promise.all(Object.keys(zones).map((name) => resolver.resolveSoa(name))),
	).catch(async (error: unknown) => {
		await program.stop();
		throw error;
	});

	const key = {
		RFC2136_TSIG_KEY: "hmac-sha256",
		RFC2136_TSIG_ALGORITHM: "hmac-sha256.",
		RFC2136_TSIG_SECRET: zoneSecret,
	};

	return { ...program, resolver, env: { RFC2136_NAMESERVER: `${host}:${port}`, ...key } };
}
