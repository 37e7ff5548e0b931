import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { get } from "node:https";
import { join } from "node:path";
import { createCa, createKeyPair, signCertificate } from "../../lib/x509/index.ts";
import { type Background, background, whileRunning } from "./programs.ts";
import { programPath } from "./tools.ts";

/** Let's Encrypt's test CA, and the only DNS server that it queries. */
export interface Pebble {
	readonly programs: readonly Background[];
	readonly directory: string;
	/** The file for `-acme-ca-file`. */
	readonly caFile: string;
	/** The root of the certificates that it issues, as PEM. */
	readonly root: string;
	/** `host:port` of the DNS server. */
	readonly dnsServer: string;
	/** A program for `-acme-dns-command`. */
	readonly dnsCommand: string;
	/** The options and variables that make a balancer contact only this CA and this DNS server. */
	readonly args: readonly string[];
	readonly env: Readonly<Record<string, string>>;
	/** Sets the addresses of a name. Other names have none. */
	resolve(name: string, ...addresses: readonly string[]): Promise<void>;
	/** Returns the number of accepted orders and of issued certificates. */
	counts(): { readonly orders: number; readonly certificates: number };
	stop(): Promise<void>;
}

/** An additional name in the certificate of Pebble's listener, which only a test proxy can resolve. */
export const pebbleName = "authority.test";

export interface PebbleOptions {
	/** The loopback address of both programs. */
	readonly host: string;
	/** An existing directory for their files. */
	readonly dir: string;
	/** The port on which hosts are validated. */
	readonly httpPort: number;
	readonly lifetimeSeconds?: number;
	/** Runs the newest Pebble instead of Debian's, with these additional settings. */
	readonly newest?: object;
	/** `host:port` of a DNS server that Pebble and the balancer query instead of Pebble's own. */
	readonly nameServer?: string;
}

export async function startPebble({
	host,
	dir,
	httpPort,
	lifetimeSeconds = 90 * 86_400,
	newest,
	nameServer,
}: PebbleOptions): Promise<Pebble> {
	const file = (name: string, content: string, mode = 0o644) => {
		writeFileSync(join(dir, name), content, { mode });
		return join(dir, name);
	};

	const validity = { days: 2, nowMs: Date.now() };
	const ca = createCa({ commonName: "Authority of Pebble's listener" }, validity);
	const { publicKey, privateKey } = createKeyPair();
	const certificate = signCertificate(ca, {
		publicKey,
		subject: { commonName: "pebble", ipAddresses: [host], dnsNames: [pebbleName] },
		...validity,
	});
	const pebble = {
		listenAddress: `${host}:14000`,
		managementListenAddress: `${host}:15000`,
		certificate: file("pebble.crt", certificate),
		privateKey: file("pebble.key", privateKey),
		httpPort,
		tlsPort: 5001,
		certificateValidityPeriod: lifetimeSeconds,
		...newest,
	};
	const dnsServer = nameServer ?? `${host}:8053`;
	const management = `${host}:8055`;

	// By default it listens on all addresses, and resolves every name.
	const unused = ["http01", "https01", "tlsalpn01", "defaultIPv4", "defaultIPv6"].map((name) => `-${name}=`);
	const dns = background(programPath("pebble-challtestsrv"), [
		`-dns01=${host}:8053`,
		`-management=${management}`,
		...unused,
	]);
	const acme = background(
		programPath(newest === undefined ? "pebble" : "pebble-newest"),
		["-strict", `-config=${file("pebble.json", JSON.stringify({ pebble }))}`, `-dnsserver=${dnsServer}`],
		{
			// Reject a fifth of the nonces, and require validation for every order.
			env: { PEBBLE_VA_NOSLEEP: "1", PEBBLE_WFE_NONCEREJECT: "20", PEBBLE_AUTHZREUSE: "0" },
		},
	);
	const programs = [dns, acme];
	const stop = async () => void (await Promise.all(programs.map((each) => each.stop("SIGKILL"))));

	const manage = async (path: string, body: object) => {
		const response = await fetch(`http://${management}/${path}`, { method: "POST", body: JSON.stringify(body) });
		if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
	};

	const root = await whileRunning(programs, "Pebble's root", async () => {
		await manage("clear-a", { host: "unknown.invalid." });
		const [response] = await once(
			get(`https://${pebble.managementListenAddress}/roots/0`, { ca: ca.certificate, agent: false }),
			"response",
		);
		return Buffer.concat(await response.toArray()).toString();
	}).catch(async (error: unknown) => {
		await stop();
		throw error;
	});

	const directory = `https://${pebble.listenAddress}/dir`;
	const caFile = file("pebble-ca.pem", ca.certificate);
	const script = [
		"#!/bin/sh",
		'if [ "$1" = present ]; then action=set; else action=clear; fi',
		`exec curl -fsS --noproxy '*' -d "{\\"host\\":\\"$2\\",\\"value\\":\\"$3\\"}" "http://${management}/$action-txt"`,
	];
	const count = (text: string) => acme.output().split(text).length - 1;

	return {
		programs,
		directory,
		caFile,
		root,
		dnsServer,
		dnsCommand: file("dns-command", `${script.join("\n")}\n`, 0o755),
		args: ["-acme-email=test@example.com", `-acme-directory=${directory}`, `-acme-ca-file=${caFile}`],
		env: { NODE_OPTIONS: `--require ${file("dns-server.cjs", `require("node:dns").setServers(["${dnsServer}"]);\n`)}` },
		async resolve(name, ...addresses) {
			await manage("clear-a", { host: `${name}.` });
			if (addresses.length > 0) await manage("add-a", { host: `${name}.`, addresses });
		},
		counts: () => ({ orders: count("Added order "), certificates: count("Issued certificate serial ") }),
		stop,
	};
}
