import { createPrivateKey, X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { Backoff } from "../../../lib/async/backoff.ts";
import { discoverAddresses } from "../../../lib/cloud/index.ts";
import type { Clock, Random } from "../../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { nodeNetwork } from "../../../lib/node/index.ts";
import { connectTls, contextOptions, readTlsFiles } from "../../../lib/tls/index.ts";
import { createKeyPair, createSigningRequest } from "../../../lib/x509/index.ts";
import type { RuntimeConfig } from "../../config/index.ts";
import { firstBytes, requestFirstCertificate } from "../../rpc/index.ts";

const connectMsMax = 5_000;
const firstRetryDelayMs = 2_000;
const retryDelayMsMax = 60_000;
/** The certificate is renewed at a random point between these fractions of its lifetime. */
const renewalWindow = { first: 0.5, last: 0.8 };

/** Manages the certificate that a client agent gets from the servers, as Consul's agents do. */
export interface AutoEncrypt {
	/** Returns a copy of the configuration that includes the current certificate. */
	apply(config: RuntimeConfig): RuntimeConfig;
	stop(): void;
}

type PemTexts = NonNullable<RuntimeConfig["tls"]["internalRpc"]["texts"]>;

/**
 * Requests a certificate from the servers in `retry_join`, retrying until one replies, and keeps renewing it.
 * `onChange` is called after each new certificate.
 */
export function startAutoEncrypt(
	config: RuntimeConfig,
	parts: {
		readonly token: () => string;
		readonly onChange: () => void;
		readonly clock: Clock;
		readonly random: Random;
		readonly logger: Logger;
	},
): AutoEncrypt {
	const { token, onChange, clock, random, logger } = parts;
	let current: { readonly texts: PemTexts; readonly verifyServerHostname: boolean } | undefined;
	const backoff = new Backoff({ firstMs: firstRetryDelayMs, maxMs: retryDelayMsMax });
	let isStopped = false;
	let timer = clock.after(0, run);

	/** Fetches a new certificate and returns the delay until the next renewal. */
	async function renew(): Promise<number> {
		const { privateKey } = createKeyPair();
		const { certificate, authorities, verifyServerHostname } = await requestCertificate(
			config,
			privateKey,
			token(),
			parts,
		);
		current = { texts: { ca: authorities, cert: certificate, key: privateKey }, verifyServerHostname };

		const { validTo } = new X509Certificate(certificate);
		onChange();
		logger.info("got a certificate from a server", { expires: validTo });

		const fraction = renewalWindow.first + random.next() * (renewalWindow.last - renewalWindow.first);
		// Wait at least a minute, so that a short-lived certificate does not cause a busy loop.
		return Math.max(retryDelayMsMax, (Date.parse(validTo) - clock.nowMs()) * fraction);
	}

	function run(): void {
		void renew()
			.then((nextMs) => {
				backoff.reset();
				return nextMs;
			})
			.catch((error: unknown) => {
				logger.warn("failed to get a certificate (auto_encrypt); trying again", { error: errorMessage(error) });
				return backoff.nextMs();
			})
			.then((nextMs) => {
				if (!isStopped) timer = clock.after(nextMs, run);
			});
	}

	return {
		apply(base) {
			if (current === undefined) return base;

			const { internalRpc } = base.tls;
			const verifyServerHostname = internalRpc.verifyServerHostname || current.verifyServerHostname;
			const withCertificate = { ...internalRpc, texts: current.texts, verifyOutgoing: true, verifyServerHostname };
			return { ...base, tls: { ...base.tls, internalRpc: withCertificate } };
		},

		stop() {
			isStopped = true;
			timer.cancel();
		},
	};
}

async function requestCertificate(
	config: RuntimeConfig,
	privateKey: string,
	token: string,
	{ clock, logger }: { readonly clock: Clock; readonly logger: Logger },
) {
	const { datacenter, nodeName, autoEncrypt, join, ports } = config;

	const names = {
		uris: [`spiffe://unknown/agent/client/dc/${datacenter}/id/${encodeURIComponent(nodeName)}`],
		dnsNames: ["localhost", ...(autoEncrypt?.dnsNames ?? [])],
		ipAddresses: ["127.0.0.1", "::1", ...(autoEncrypt?.ipAddresses ?? [])],
	};
	const csr = createSigningRequest(names, createPrivateKey(privateKey));

	const errors: string[] = [];
	for (const address of await discoverAddresses([...join.start, ...join.retry], { variables: process.env, logger })) {
		// These are gossip addresses, so remove their ports. The servers are assumed to use the same server port as this
		// agent's configuration.
		const host = address.replace(/^\[(.*)\](?::\d+)?$/, "$1").replace(/^([^:]*):\d+$/, "$1");
		try {
			const connection = await connect(config, { host, port: ports.server });
			try {
				return await requestFirstCertificate(connection, { csr, datacenter, token }, clock);
			} finally {
				void connection.close();
			}
		} catch (error) {
			errors.push(`${host}: ${errorMessage(error)}`);
		}
	}

	throw new DiscoError("CERTIFICATE_MISSING", errors.join("; ") || "no servers are known; set retry_join");
}

/**
 * Opens a TLS connection to a server. Its certificate must be signed by a CA in `ca_file`, because the token is sent
 * over this connection.
 */
async function connect({ tls, datacenter, dns }: RuntimeConfig, to: { readonly host: string; readonly port: number }) {
	const files = readTlsFiles(tls.internalRpc);
	const plain = await nodeNetwork.connect(to, { timeoutMs: connectMsMax });
	await plain.write(Uint8Array.of(firstBytes.tlsWithoutCertificate));
	return connectTls(plain, {
		context: createSecureContext(contextOptions(files)),
		serverName: tls.internalRpc.verifyServerHostname ? `server.${datacenter}.${dns.domain}` : undefined,
		timeoutMs: connectMsMax,
		halfOpen: false,
		onSilentEnd: () => new DiscoError("CONNECTION_LOST", "the server closed the connection", { retryable: true }),
	});
}
