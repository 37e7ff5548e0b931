import { X509Certificate } from "node:crypto";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import type { Encodable } from "../../../lib/json/index.ts";
import { createKeyPair } from "../../../lib/x509/index.ts";
import { type CaRoots, parseRootDetails, type Result } from "../../endpoints/index.ts";
import { badRequest } from "../handler/failures.ts";
import { type ReadRequest, readOptions, writeOptions } from "../handler/read-options.ts";
import { json, type Reply } from "../handler/reply.ts";
import { indexHeaders } from "../handler/response-headers.ts";
import type { ApiRequest, Context, Operation, Route } from "../handler/route.ts";
import { requireFamily } from "./families.ts";

/** The endpoints of the datacenter's CA: its root certificate, and the certificates that it signs for services. */
export function connectCaRoutes(): readonly Route[] {
	const rootsOperation: Operation = { permission: "guarded", calls: ["authority.roots"], handle: readCaRoots };
	const leafCache: LeafCache = new BoundedMap({ entriesMax: cachedLeavesMax });

	return [
		{
			path: "/v1/connect/ca/roots",
			about: { GET: { summary: "Read the datacenter's CA certificate", query: ["modes", "pem"] } },
			methods: { GET: rootsOperation },
		},
		{
			path: "/v1/agent/connect/ca/roots",
			about: { GET: { summary: "Read the datacenter's CA certificate", query: ["modes", "pem"] } },
			methods: { GET: rootsOperation },
		},
		{
			path: "/v1/agent/connect/ca/leaf/",
			about: {
				GET: { summary: "Get a certificate for a service, with its key", item: "service", query: ["index", "wait"] },
			},
			methods: {
				GET: {
					// The agent serves certificates from its cache without contacting a server, so it must check the permission
					// itself.
					permission: { resource: "service", access: "write", of: ({ item }) => item },
					calls: ["authority.signService"],
					handle: (request, context) => readLeaf(request, context, leafCache),
				},
			},
		},
	];
}

async function readCaRoots(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const pem = request.query.first("pem") ?? "";
	if (!["", "true", "false", "1", "0"].includes(pem)) {
		throw badRequest("The 'pem' query parameter must be a boolean value");
	}

	const result = await requireFamily(endpoints, "authority").roots(readOptions(request));
	const headers = indexHeaders(result);
	const certificates = (result.value?.roots ?? []).map(({ certificate }) => certificate);

	if (pem === "true" || pem === "1") {
		const body = {
			kind: "bytes",
			bytes: Buffer.from(certificates.join("")),
			contentType: pemChainContentType,
		} as const;
		return { status: 200, headers, body };
	}
	return json(rootsJson(result), headers);
}

const pemChainContentType = "application/pem-certificate-chain";

function rootsJson({ value }: Result<CaRoots | undefined>): Encodable {
	if (value === undefined) return { ActiveRootID: "", TrustDomain: "", Roots: null };

	const { trustDomain, roots: caRoots } = value;
	const entries = caRoots.map((root, index) => {
		const { id, serialNumber, notBeforeMs, notAfterMs } = parseRootDetails(root.certificate);
		return {
			ID: id,
			Name: "disco CA",
			SerialNumber: serialNumber,
			SigningKeyID: root.signingKeyId,
			ExternalTrustDomain: trustDomain.replace(/\.consul$/, ""),
			NotBefore: new Date(notBeforeMs).toISOString(),
			NotAfter: new Date(notAfterMs).toISOString(),
			RootCert: root.certificate,
			IntermediateCerts: null,
			Active: index === 0,
			PrivateKeyType: "ec",
			PrivateKeyBits: 256,
			CreateIndex: root.createIndex,
			ModifyIndex: root.modifyIndex,
		};
	});

	return { ActiveRootID: entries[0]?.ID ?? "", TrustDomain: trustDomain, Roots: entries };
}

/** A leaf certificate, which the CA has issued for a service. */
interface Leaf {
	readonly body: Encodable;
	/** From this time on, the next request causes a new certificate to be issued. */
	readonly renewAtMs: number;
	/** The index for blocking queries. It increases with each new certificate. */
	readonly index: number;
}

type LeafCache = BoundedMap<string, Leaf>;

/** Maximum number of services whose certificates are cached. Beyond this, the oldest certificate is evicted. */
const cachedLeavesMax = 4096;

/**
 * Returns the service's certificate with its key. The same certificate is returned until half of its lifetime has
 * passed. With `index`, the request waits for the next certificate.
 */
async function readLeaf(request: ApiRequest, context: Context, leafCache: LeafCache): Promise<Reply> {
	const service = request.item;
	if (service === "" || service.includes("/")) throw badRequest("Missing service name");

	const read = readOptions(request);
	let current = leafCache.peek(service);
	// If the client already has this certificate, block until it is due for renewal.
	if (current !== undefined && current.index <= read.minIndex) await waitForRenewal(current, read, context);

	if (current === undefined || current.renewAtMs <= context.clock.nowMs()) {
		current = await issueLeaf(service, current, request, context);
		leafCache.set(service, current);
	}

	return json(current.body, { "X-Consul-Index": String(current.index) });
}

async function issueLeaf(
	service: string,
	previous: Leaf | undefined,
	request: ApiRequest,
	{ endpoints }: Context,
): Promise<Leaf> {
	const { publicKey, privateKey } = createKeyPair();
	const signed = await requireFamily(endpoints, "authority").signService({ service, publicKey }, writeOptions(request));

	const certificate = new X509Certificate(signed.certificate);
	const [fromMs, toMs] = [Date.parse(certificate.validFrom), Date.parse(certificate.validTo)];
	const index = Math.max(signed.index, (previous?.index ?? 0) + 1);

	return {
		index,
		renewAtMs: (fromMs + toMs) / 2,
		body: {
			// Inserts a colon between each pair of hex digits.
			SerialNumber: certificate.serialNumber.toLowerCase().replace(/(?<=\w)(?=(?:\w\w)+$)/g, ":"),
			CertPEM: signed.certificate,
			PrivateKeyPEM: privateKey,
			Service: service,
			ServiceURI: signed.uri,
			ValidAfter: new Date(fromMs).toISOString(),
			ValidBefore: new Date(toMs).toISOString(),
			CreateIndex: index,
			ModifyIndex: index,
		},
	};
}

/** Resolves when the certificate is due for renewal, the wait time has expired or the request is aborted. */
function waitForRenewal({ renewAtMs }: Leaf, { maxWaitMs, signal }: ReadRequest, { clock }: Context): Promise<void> {
	return new Promise((resolve) => {
		const done = () => {
			timer.cancel();
			signal?.removeEventListener("abort", done);
			resolve();
		};
		const timer = clock.after(Math.max(0, Math.min(maxWaitMs, renewAtMs - clock.nowMs())), done);
		signal?.addEventListener("abort", done, { once: true });
	});
}
