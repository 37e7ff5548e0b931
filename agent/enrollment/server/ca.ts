import type { Clock, Random } from "../../../lib/env/index.ts";
import { uuid } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { type Ca, createCa, type Subject, signCertificate } from "../../../lib/x509/index.ts";
import { type CaEndpoints, type CaRoots, type Server, signingKeyId, type WriteOptions } from "../../endpoints/index.ts";
import type { CaRecord, EnrollmentRecord } from "../../state/index.ts";
import { caId, unsealSigner } from "../identity/index.ts";
import { rejectServerNames } from "./agent-names.ts";
import { certifyConsul, clusterTrustDomain } from "./consul-clients.ts";
import type { EnrollmentSettings } from "./enrollment.ts";

/** Validity in days of the CA's own certificate. */
const rootDays = 3650;
/** Validity in days of a service or agent certificate, as in Consul. */
const leafDays = 3;
/** Maximum length of a PEM public key to sign. */
const publicKeyLengthMax = 4096;

/** The CA that signs certificates for services and for Consul agents. */
interface Issuer {
	readonly trustDomain: string;
	readonly ca: Ca;
	/** The PEM certificates that link this CA to others. They are appended to every issued certificate. */
	readonly chain: string;
	readonly modifyIndex: number;
}

/**
 * Returns the endpoints of the datacenter's CA. In a cluster created by `disco cluster init`, this is the CA that signs
 * the agents' certificates. In other clusters, the leader creates a CA on the first request and stores it in the
 * replicated state, so that all servers share it. No response contains its private key.
 */
export function caEndpoints(
	server: Server,
	deps: {
		readonly clock: Clock;
		readonly random: Random;
		readonly datacenter: string;
		/** The DNS domain. Server certificates are recognized by their names in this domain. */
		readonly domain: string;
		/** Returns the enrollment settings if the cluster was created by `disco cluster init`. */
		readonly enrollment: () => EnrollmentSettings | undefined;
	},
): CaEndpoints {
	const { clock, random, datacenter, domain, enrollment } = deps;
	const { store } = server;

	/**
	 * Returns the CA of a cluster that was not created by `disco cluster init`, and creates it if it does not exist yet.
	 */
	async function ensureCa(options: WriteOptions): Promise<CaRecord> {
		const existing = store.authority().value;
		if (existing !== undefined) return existing;

		const trustDomain = `${uuid(random)}.consul`;
		const subject = { commonName: `disco CA ${trustDomain.slice(0, 8)}`, uris: [`spiffe://${trustDomain}`] };
		const ca = createCa(subject, { days: rootDays, nowMs: clock.nowMs() });

		// If several requests create a CA concurrently, the first one in the log wins, so read back the stored one.
		await server.write(options, { kind: "authority", content: { trustDomain, ...ca } });

		const created = store.authority().value;
		if (created === undefined) throw new DiscoError("NO_LEADER", "the CA could not be created; try again");
		return created;
	}

	async function currentIssuer(options: WriteOptions): Promise<Issuer> {
		const cluster = store.enrollment.get().value;
		const settings = enrollment();
		if (cluster !== undefined && settings !== undefined) {
			const { signer, modifyIndex } = cluster;
			const ca = unsealSigner(signer, settings.signerAccess());
			return { trustDomain: clusterTrustDomain(cluster), ca, chain: signer.chain.join(""), modifyIndex };
		}

		const ca = await ensureCa(options);
		return { trustDomain: ca.trustDomain, ca, chain: "", modifyIndex: ca.modifyIndex };
	}

	function sign({ ca, chain }: Issuer, publicKey: string, subject: Subject): string {
		try {
			return signCertificate(ca, { publicKey, subject, days: leafDays, nowMs: clock.nowMs() }) + chain;
		} catch (error) {
			throw invalidKeyError(error);
		}
	}

	return {
		async roots(options) {
			if (store.enrollment.get().value === undefined) await ensureCa(options);
			return server.read(options, (watchSet) => {
				const cluster = store.enrollment.get(watchSet);
				if (cluster.value !== undefined) return { index: cluster.index, value: clusterRoots(cluster.value) };
				const { index, value } = store.authority(watchSet);
				return { index, value: value === undefined ? undefined : storedCaRoots(value) };
			});
		},

		async signService({ service, publicKey }, options) {
			await server.admit(options);
			if (publicKey.length > publicKeyLengthMax) throw invalidKeyError();

			const issuer = await currentIssuer(options);
			const uri = `spiffe://${issuer.trustDomain}/ns/default/dc/${datacenter}/svc/${encodeURIComponent(service)}`;
			// X.509 limits a common name to 64 characters, so truncate the service name.
			const subject = { commonName: `${service.slice(0, 48)}.svc`, uris: [uri] };
			return { uri, certificate: sign(issuer, publicKey, subject), index: issuer.modifyIndex };
		},

		async signAgent({ node, publicKey, dnsNames, ipAddresses }, options) {
			await server.admit(options);
			if (publicKey.length > publicKeyLengthMax) throw invalidKeyError();

			const record = store.enrollment.get().value;
			const settings = enrollment();
			if (record !== undefined && settings !== undefined) {
				// In a cluster created by `disco cluster init`, ignore the DNS names and addresses that the agent requests,
				// because they cannot be verified. The certificate contains only names that are derived from the node name.
				const context = { settings, record, datacenter, clock, random };
				return { ...(await certifyConsul(server, context, { node, publicKey }, options)), index: record.modifyIndex };
			}

			rejectServerNames(dnsNames, domain);
			const issuer = await currentIssuer(options);
			const uri = `spiffe://${issuer.trustDomain}/agent/client/dc/${datacenter}/id/${encodeURIComponent(node)}`;
			const subject = { commonName: `${node.slice(0, 50)} client`, uris: [uri], dnsNames, ipAddresses };
			return { uri, certificate: sign(issuer, publicKey, subject), index: issuer.modifyIndex };
		},
	};
}

const rootsCache = new WeakMap<CaRecord | EnrollmentRecord, CaRoots>();

/**
 * Builds the roots for a record only once. Endpoints must return the same object while the data is unchanged (see
 * `Result.value`).
 */
function cachedRoots<Key extends CaRecord | EnrollmentRecord>(record: Key, build: (record: Key) => CaRoots) {
	const roots = rootsCache.get(record) ?? Object.freeze(build(record));
	rootsCache.set(record, roots);
	return roots;
}

/** Returns the roots of a CA that the leader created on demand, without its private key. */
function storedCaRoots(source: CaRecord): CaRoots {
	return cachedRoots(source, ({ privateKey: _, trustDomain, ...root }) => ({
		trustDomain,
		roots: [{ ...root, signingKeyId: signingKeyId(root.certificate) }],
	}));
}

/** Returns the roots of a cluster created by `disco cluster init`, with the active one first. */
function clusterRoots(source: EnrollmentRecord): CaRoots {
	return cachedRoots(source, (record) => {
		const { authorities, signer, createIndex, modifyIndex } = record;
		const signerId = caId(signer.certificate);
		const active = authorities.find((each) => caId(each) === signerId) ?? authorities[0];
		const ordered = authorities.toSorted((a, b) => Number(b === active) - Number(a === active));

		return {
			trustDomain: clusterTrustDomain(record),
			roots: ordered.map((certificate) => ({
				certificate,
				// The signer may be an intermediate CA, so for the active root, report the ID of the signer's key.
				signingKeyId: signingKeyId(certificate === active ? signer.certificate : certificate),
				createIndex,
				modifyIndex,
			})),
		};
	});
}

function invalidKeyError(cause?: unknown): DiscoError {
	return new DiscoError("PUBLIC_KEY_INVALID", "cannot parse the public key to sign; it must be in PEM format", {
		cause,
	});
}
