import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { connect } from "node:tls";
import { errorCode } from "../../lib/errors.ts";
import { freePort } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { discoWords, startDevAgent } from "../support/dev-agents.ts";
import { startKnot } from "../support/name-servers.ts";
import { startPebble } from "../support/pebble.ts";
import { newDir, register, startApplication, startBalancer, type TestBalancer } from "./support.ts";

export const binding = {
	DISCO_ACME_EAB_KID: "disco",
	DISCO_ACME_EAB_HMAC: Buffer.alloc(32, 251).toString("base64url"),
};

/**
 * Starts an agent, an application, the newest Pebble and two Knot servers. The hidden one receives the updates for
 * example.org. Pebble queries the other one, which gets the updates a moment later and also serves example.net. `atEnd`
 * must run its functions in reverse order.
 */
export async function startDnsSite(atEnd: (stop: () => Promise<void> | void) => void) {
	const network = newNetwork();
	const [host, hidden, shown] = [`${network}.1`, `${network}.2`, `${network}.3`];
	const { path: dir, remove } = newDir();
	atEnd(remove);

	const kept = <Part extends { stop(): Promise<void> }>(part: Part) => {
		atEnd(() => part.stop());
		return part;
	};

	const zones = {
		"example.org": [`ns A ${shown}`, '_acme-challenge TXT "foreign"', "_acme-challenge.alias CNAME target"],
	};
	const primary = kept(await startKnot({ host: hidden, port: 53, dir, zones }, { host: shown, role: "notify" }));
	const all = { ...zones, "example.net": [`ns A ${shown}`, `shop A ${host}`] };
	kept(await startKnot({ host: shown, port: 53, dir, zones: all }, { host: hidden, role: "master" }));

	const httpPort = await freePort(host);
	const newest = {
		externalAccountBindingRequired: true,
		externalAccountMACKeys: { [binding.DISCO_ACME_EAB_KID]: binding.DISCO_ACME_EAB_HMAC },
		profiles: { default: { validityPeriod: 90 * 86_400 }, shortlived: { validityPeriod: 6 * 86_400 } },
	};
	const startAuthority = async (at: string) =>
		kept(
			await startPebble({
				host: at,
				dir: mkdtempSync(join(dir, "acme-")),
				httpPort,
				newest,
				nameServer: `${shown}:53`,
			}),
		);
	const pebble = await startAuthority(host);
	const agent = kept(await startDevAgent(discoWords, host));
	const application = await startApplication(host, "app");

	atEnd(() => application.close());
	const dataDir = join(dir, "data");
	return {
		dir,
		dataDir,
		primary,
		pebble,
		agent,
		otherAuthority: () => startAuthority(`${network}.4`),
		async balancer(variables: Readonly<Record<string, string>> = {}, { args, root: ca } = pebble) {
			const env = { ...pebble.env, ...primary.env, ...binding, DISCO_DNS_PROVIDER: "rfc2136", ...variables };
			return kept(await startBalancer({ host, httpPort, agent: agent.address, dataDir, args, ca, env }));
		},
		/** Registers a route. The service is named after the host's first label. */
		route: (name: string) => register(agent.client, /\w+/.exec(name)?.[0] ?? "", application, { route: name }),
		async texts(name: string): Promise<readonly string[]> {
			try {
				return (await primary.resolver.resolveTxt(name)).flat();
			} catch (error) {
				if (errorCode(error) === "ENOTFOUND") return [];
				throw error;
			}
		},
		async certificate({ httpsPort: port }: TestBalancer, servername: string) {
			const socket = connect({ host, port, servername, ca: pebble.root });
			await once(socket, "secureConnect");
			const certificate = socket.getPeerCertificate();
			socket.destroy();
			return certificate;
		},
	};
}

export function problemOf(balancer: TestBalancer, name: string, reason: RegExp) {
	return balancer.report(name, /\w+/.exec(name)?.[0] ?? "", ({ Problems }) => reason.test(Problems.join()));
}
