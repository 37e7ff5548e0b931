import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { newDir } from "../routes/support.ts";
import { startKnot } from "../support/name-servers.ts";
import { startPebble } from "../support/pebble.ts";
import { succeed } from "../support/programs.ts";

/** The engine's own network namespace gets these addresses, so that clients can use them as their source. */
export const addresses = {
	machine: "192.168.1.10",
	stagingAuthority: "192.168.1.11",
	nas: "192.168.1.20",
	stranger: "203.0.113.99",
	cloudflare: "173.245.48.1",
};

export type RecipeMachine = Awaited<ReturnType<typeof startRecipeMachine>>;

/**
 * Starts what the recipes expect around Docker: Knot with the zone example.com, and Pebble. `atEnd` must run its
 * functions in reverse order.
 */
export async function startRecipeMachine(atEnd: (stop: () => unknown) => void) {
	const { path: dir, remove } = newDir();
	atEnd(remove);
	for (const address of Object.values(addresses)) {
		await succeed("ip", ["address", "replace", `${address}/32`, "dev", "lo"]);
		atEnd(() => succeed("ip", ["address", "delete", `${address}/32`, "dev", "lo"]));
	}
	const host = addresses.machine;
	const zones = { "example.com": [`ns A ${host}`, `* A ${host}`, `*.home A ${host}`] };
	const knot = await startKnot({ host, port: 53, dir, zones });
	atEnd(() => knot.stop());

	/** This file contains the certificates that signed the HTTPS endpoints of all CAs. */
	const listeners = join(dir, "listeners.pem");
	async function startCa(at: string) {
		mkdirSync(join(dir, at));
		const started = await startPebble({ host: at, dir: join(dir, at), httpPort: 80, nameServer: `${host}:53` });
		atEnd(() => started.stop());
		writeFileSync(listeners, readFileSync(started.caFile), { flag: "a" });
		return started;
	}
	const pebble = await startCa(host);
	writeFileSync(join(dir, "root.pem"), pebble.root);
	const curlSettings = [`cacert ${dir}/root.pem`, `resolve *:80:${host}`, `resolve *:443:${host}`, "max-time 20"];
	writeFileSync(join(dir, ".curlrc"), `${curlSettings.join("\n")}\n`);
	return {
		/**
		 * Containers may mount this directory. As CURL_HOME, it makes curl send all requests to this machine and trust
		 * Pebble.
		 */
		dir,
		listeners,
		pebble,
		startAuthority: startCa,
		/** With these variables, disco-edge contacts only this Pebble and this Knot. */
		variables: { ...pebble.env, DISCO_ACME_DIRECTORY: pebble.directory, DISCO_ACME_CA_FILE: listeners },
		zoneVariables: knot.env,
	};
}
