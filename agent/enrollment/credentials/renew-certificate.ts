import { createPrivateKey, X509Certificate } from "node:crypto";
import { Backoff } from "../../../lib/async/backoff.ts";
import type { Clock, Random } from "../../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { hostPort } from "../../../lib/net/ip-address.ts";
import { exportPublicKey } from "../../../lib/x509/index.ts";
import type { RuntimeConfig } from "../../config/index.ts";
import {
	askToRenew,
	changeIdentity,
	findSignerId,
	type Identity,
	readIdentity,
	routesKeyId,
	type Signer,
	signAgentCertificate,
	signerAccess,
	signerFromIdentity,
} from "../identity/index.ts";

const dayMs = 86_400_000;
const checkIntervalMs = 60_000;
/**
 * If gossip has not reached any server this long after startup, the agent contacts the servers in its identity file.
 */
const gossipWaitMs = 1_000;
/** The delay after the first failure. It doubles each time, up to the maximum. */
const retryDelay = { firstMs: 5_000, maxMs: 300_000 };
/** The minimum delay before an early renewal, which gives the other servers time to learn about a new CA. */
const renewalPauseMs = 1_000;
/** The certificate is renewed once this fraction of its lifetime has passed. */
const renewalFraction = 1 / 3;

export interface Renewal {
	stop(): void;
	/**
	 * Schedules a renewal at a random point within `withinMs` if the current certificate was signed by a different CA.
	 */
	requireSigner(signerId: string, withinMs: number): void;
	/**
	 * Schedules a renewal at a random point within `withinMs` if the agent's routes key (with which balancers encrypt
	 * private keys) does not have this ID. The response to a renewal contains the current key.
	 */
	requireRoutesKey(id: string | undefined, withinMs: number): void;
	/**
	 * Schedules a renewal through the servers in the identity file. This is for an agent that can no longer reach any
	 * server, for example because the cluster became stricter about encryption while the agent was down.
	 */
	reconnect(): void;
}

/**
 * Renews the certificate of an agent whose cluster was created with `disco cluster init`, and stores it in the identity
 * file. An agent that finds no server through gossip also uses a renewal to get the current gossip key, which may have
 * been replaced while the agent was down.
 */
export function renewCertificate(
	{ identity: initialIdentity, dataDir, advertiseAddress, ports }: RuntimeConfig,
	parts: {
		/** The address at which this server reaches itself, if that is not the advertised one. */
		readonly ownHost?: string | undefined;
		/** Returns `host:port` of the server ports of all other servers that gossip reaches. */
		readonly servers: () => readonly string[];
		/** Returns the gossip addresses of those servers. */
		readonly join: () => readonly string[];
		/**
		 * Returns whether the cluster's initial state has been written, so that `Identity.founding` is no longer needed.
		 */
		readonly isClusterInitialized: () => boolean;
		/** Makes gossip use a key, and joins these agents. */
		readonly rejoin: (gossipKey: string, addresses: readonly string[]) => Promise<void>;
		/** Makes the agent use the new certificate. */
		readonly onRenewed: () => Promise<void>;
		readonly clock: Clock;
		readonly random: Random;
		readonly logger: Logger;
	},
): Renewal {
	if (initialIdentity === undefined) return { stop() {}, requireSigner() {}, requireRoutesKey() {}, reconnect() {} };

	const { servers, join, isClusterInitialized, rejoin, onRenewed, clock, random, logger } = parts;
	/**
	 * A server also sends the request to itself, so that the state records the new expiry date even if there is no other
	 * server.
	 */
	const self = initialIdentity.kind === "server" ? [hostPort(parts.ownHost ?? advertiseAddress, ports.server)] : [];
	/** Random jitter, so that agents that were admitted together do not renew together. */
	const jitterMs = random.next() * dayMs;

	/** The CA that must sign the certificate, or undefined if any CA will do. */
	let signerId: string | undefined;
	// The ID of the routes key that the agent must have, or undefined if any key will do.
	let requiredKeyId: string | undefined;
	// The delay that `checkSoon` has requested for the next check.
	let earlyCheckMs: number | undefined;
	let needsReconnect = false;
	let isRunning = false;
	let isStopped = false;
	let isStarting = true;
	const backoff = new Backoff(retryDelay);

	/** Renews the certificate if necessary. Returns false if the agent knows other servers but is cut off from them. */
	async function check(): Promise<boolean> {
		// Reread the file, because `disco cluster init` also changes it.
		const identity = readIdentity(dataDir);
		if (identity === undefined) return true;

		const reachable = servers();
		const isCutOff = (needsReconnect || reachable.length === 0) && identity.servers.length > 0;
		const hasOtherSigner = signerId !== undefined && signerId !== findSignerId(identity);
		const hasOldKey =
			requiredKeyId !== undefined &&
			identity.routesKey !== undefined &&
			routesKeyId(identity.routesKey) !== requiredKeyId;
		const isDue = hasOtherSigner || hasOldKey || clock.nowMs() >= renewalDueMs(identity) + jitterMs;

		const addresses = [...(isCutOff ? identity.servers : reachable), ...self];
		// Being cut off is normal during the first check, because gossip has not had time to find the servers.
		if (isDue || (isCutOff && !isStarting)) await renew(identity, [...new Set(addresses)], isCutOff);
		else await refreshIdentityFile(identity, reachable);

		needsReconnect = false;
		return !isCutOff;
	}

	async function renew(identity: Identity, addresses: readonly string[], isCutOff: boolean): Promise<void> {
		const change = await requestRenewal(identity, addresses, { nowMs: clock.nowMs(), advertiseAddress });
		const renewed = { ...identity, ...change };

		await changeIdentity(dataDir, (current) => ({ ...current, ...change }));
		await onRenewed();
		logger.info("renewed the certificate", { expires: new X509Certificate(renewed.certificate).validTo });
		if (isCutOff) await rejoin(renewed.gossipKey, renewed.join);
	}

	/**
	 * Stores the current servers, so that the next start does not depend on servers that are gone. Also removes the data
	 * that only the cluster's first start needed.
	 */
	async function refreshIdentityFile(identity: Identity, reachable: readonly string[]): Promise<void> {
		const canDropFounding = identity.founding !== undefined && !isStarting && isClusterInitialized();
		const areServersUnchanged =
			reachable.length === 0 || reachable.toSorted().join() === identity.servers.toSorted().join();
		if (areServersUnchanged && !canDropFounding) return;

		const addresses = areServersUnchanged ? {} : { servers: reachable, join: join() };
		await changeIdentity(dataDir, ({ founding, ...others }) => ({
			...others,
			...(founding === undefined || canDropFounding ? {} : { founding }),
			...addresses,
		}));
	}

	let timer = clock.after(0, run);

	function run(): void {
		isRunning = true;
		earlyCheckMs = undefined;

		void check()
			.catch((error: unknown) => {
				logger.warn("failed to renew the certificate; trying again", { error: errorMessage(error) });
				return false;
			})
			.then((isConnected) => {
				isRunning = false;
				if (isStopped) return;

				let nextMs = checkIntervalMs;
				if (!isConnected) nextMs = isStarting ? gossipWaitMs : backoff.nextMs();
				if (isConnected || isStarting) backoff.reset();
				isStarting = false;
				const delayMs = earlyCheckMs ?? nextMs * (0.5 + random.next());
				timer = clock.after(delayMs, run);
			});
	}

	function checkSoon(withinMs: number): void {
		earlyCheckMs = renewalPauseMs + random.next() * withinMs;
		if (isRunning) return;
		timer.cancel();
		timer = clock.after(earlyCheckMs, run);
	}

	return {
		stop() {
			isStopped = true;
			timer.cancel();
		},
		requireSigner(requiredSignerId, withinMs) {
			if (isStopped || requiredSignerId === signerId) return;
			signerId = requiredSignerId;
			checkSoon(withinMs);
		},
		requireRoutesKey(id, withinMs) {
			if (isStopped || id === requiredKeyId) return;
			requiredKeyId = id;
			checkSoon(withinMs);
		},
		reconnect() {
			if (isStopped || needsReconnect) return;
			needsReconnect = true;
			checkSoon(renewalPauseMs);
		},
	};
}

/**
 * Requests a new certificate, and returns the identity fields that change with it. If no server responds, a server
 * signs its certificate itself. This is needed after a long power outage, when all certificates have expired and the
 * servers cannot connect to each other.
 */
async function requestRenewal(
	identity: Identity,
	servers: readonly string[],
	self: { readonly nowMs: number; readonly advertiseAddress: string },
): Promise<Partial<Identity>> {
	const { node, nodeId, tokens } = identity;
	const applicant = { node, nodeId, privateKey: createPrivateKey(identity.privateKey) };

	try {
		const admission = await askToRenew(identity, servers, applicant, tokens.agent);

		// Each restore of the cluster starts a new incarnation. Reject a reply from an older one, because its gossip key
		// and addresses would cut this agent off from the current servers.
		if ((admission.incarnation ?? 0) < (identity.incarnation ?? 0))
			throw new DiscoError(
				"INCARNATION_FORMER",
				"the reply came from a server that still has the data from before this cluster was restored; stop that server",
			);

		const { authorities, certificate, gossipKey, join, stage, routesKey } = admission;
		return {
			authorities,
			certificate,
			gossipKey,
			join,
			servers: admission.servers,
			...(routesKey === undefined ? {} : { routesKey }),
			...(stage === undefined ? {} : { stage }),
		};
	} catch (error) {
		const signer = signerFromIdentity(identity);
		if (signer === undefined || errorCode(error) === "JOIN_REFUSED") throw error;
		return { certificate: signOwnCertificate(identity, signer, self) };
	}
}

function signOwnCertificate(
	identity: Identity,
	signer: Signer,
	{ nowMs, advertiseAddress }: { readonly nowMs: number; readonly advertiseAddress: string },
): string {
	const { domain, node, nodeId, datacenter, privateKey } = identity;
	const publicKey = exportPublicKey(privateKey);
	const agent = { node, nodeId, kind: "server", datacenter, publicKey, nowMs, addresses: [advertiseAddress] } as const;
	return signAgentCertificate({ signer, domain }, agent, signerAccess(identity));
}

function renewalDueMs({ certificate }: Identity): number {
	const { validFrom, validTo } = new X509Certificate(certificate);
	const fromMs = Date.parse(validFrom);
	return fromMs + (Date.parse(validTo) - fromMs) * renewalFraction;
}
