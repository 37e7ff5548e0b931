import { existsSync } from "node:fs";
import { readFile, realpath, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { readIdentity, routesKeyPath } from "../../../agent/enrollment/identity/index.ts";
import { type Rotation, rotateRouteKeys } from "../../../balancer/index.ts";
import type { Client } from "../../../client/index.ts";
import { pause } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { nodeClock, nodeRandom } from "../../../lib/node/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { defaultKeyFiles } from "../routes/key-files.ts";

/** How long to wait for the local agent to fetch the new secret. After a failure, it retries within 90 seconds. */
const fetchMsMax = 120_000;
const pollMs = 200;

export const rotateRoutes = simpleCommand({
	usage: "[options]",
	about: `Replace the secrets that were known to the balancer on a lost machine: the secret in routes.key, the key of the ACME account, the local CA, and the private keys of all ordered
and imported certificates. Sites keep their certificates until new ones are issued, as fast as the CA's rate limits allow. Run this on a machine with a balancer, after
"disco cluster remove". If this command is interrupted, run it again on the same machine.`,
	flags: {
		"key-file": {
			kind: "string",
			usage: "The balancer's routes.key (default: the usual locations)",
			placeholder: "file",
		},
		force: { kind: "bool", usage: "Continue even if the key file cannot decrypt the stored keys" },
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const keyFileOption = values["key-file"];
		const keyFile = await findKeyFile(keyFileOption === undefined ? defaultKeyFiles(io.env) : [keyFileOption]);
		const isManagedByAgent = belongsToAgent(keyFile);

		const rotation = await withClient(values, io, (client) =>
			rotateRouteKeys({
				client,
				clock: nodeClock,
				random: nodeRandom,
				keyFile,
				force: values.force === true,
				// A file that no agent manages is overwritten in place, which keeps its owner and also works for a bind mount.
				distribute: (key) =>
					isManagedByAgent ? sendToAgents(key, keyFile, client) : writeFile(keyFile, `${key}\n`, { flush: true }),
			}),
		);

		const otherMachinesNote = isManagedByAgent
			? "Offline machines fetch the new secret when they return."
			: "Copy the file to all other balancers.";
		io.stdout(`Replaced the secret in ${keyFile}. ${otherMachinesNote}\n${formatSummary(rotation)}`);
		return 0;
	},
});

function findKeyFile(paths: readonly string[]): Promise<string> {
	const found = paths.find((path) => existsSync(path));
	if (found !== undefined) return realpath(found);

	throw new DiscoError(
		"ROUTES_SECRET",
		`no key file found at ${paths.join(" or ")}; specify the balancer's routes.key with -key-file`,
	);
}

/** Returns whether the file is the copy of the secret that an agent keeps up to date in its data directory. */
function belongsToAgent(keyFile: string): boolean {
	const dataDir = dirname(dirname(keyFile));
	return routesKeyPath(dataDir) === keyFile && readIdentity(dataDir)?.routesKey !== undefined;
}

/** Stores the new secret on the servers, and waits until this machine's agent has written it to `keyFile`. */
async function sendToAgents(key: string, keyFile: string, { membership }: Client): Promise<void> {
	await membership.replaceRoutesKey(key);

	const deadlineMs = nodeClock.monotonicMs() + fetchMsMax;
	while ((await readFile(keyFile, "utf8")).trim() !== key) {
		if (nodeClock.monotonicMs() > deadlineMs) {
			throw new DiscoError(
				"ROUTES_SECRET",
				"this machine's agent has not fetched the new secret; check the agent's log for the cause, then run this command again",
			);
		}
		await pause(pollMs, nodeClock);
	}
}

function formatSummary({ subjects, hasImports, hasLocalCa }: Rotation): string {
	const lines: string[] = [];
	if (hasLocalCa)
		lines.push(
			"Replaced the local CA. On your clients, replace the old CA certificate with the output of disco routes ca.",
		);
	if (subjects.length > 0) {
		const certificates = `${subjects.length} ${subjects.length === 1 ? "certificate" : "certificates"}`;
		lines.push(`${certificates} will be renewed with new keys. Run disco routes to see which renewals have to wait.`);
	}
	if (hasImports) lines.push("Hosts that used imported certificates will now order new certificates.");

	lines.push("Old certificates are not revoked. Replace your own certificate files and DNS credentials yourself.");
	return `${lines.join("\n")}\n`;
}
