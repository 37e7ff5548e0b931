import { DiscoError } from "../../../../lib/errors.ts";
import { type CaEndpoints, type CaRoots, type Endpoints, parseRootDetails } from "../../../endpoints/index.ts";
import { encodeTimeMs } from "../../../structs/index.ts";
import { methods } from "../../wire/methods.ts";
import { bindHandler, type ServedMethod } from "../../wire/rpc.ts";
import { type Caller, sendRead, sendWrite, servedRead, toQueryMeta, toWriteOptions } from "../caller.ts";
import { signConsulCsr } from "./signing-requests.ts";
import { autoEncryptDisabledMessage } from "./unsupported-methods.ts";

/**
 * The TLS settings that a server sends to Consul's client agents together with their first certificate
 * (`auto_encrypt`).
 */
export interface AutoEncryptSettings {
	/** The CA certificates (PEM) that sign the servers' certificates. */
	readonly authorities: readonly string[];
	readonly verifyServerHostname: boolean;
}

/** Returns CA endpoints that send each call to a server. */
export function caClient(caller: Caller): CaEndpoints {
	return {
		roots: (options) =>
			sendRead(caller, methods.roots, {
				fields: {},
				options,
				extract: ({ TrustDomain: trustDomain, Roots, ActiveRootID }) => {
					if (Roots === null || Roots.length === 0) return undefined;

					// The active root comes first.
					const roots = Roots.toSorted((a, b) => Number(b.ID === ActiveRootID) - Number(a.ID === ActiveRootID));
					return {
						trustDomain,
						roots: roots.map(({ RootCert: certificate, SigningKeyID: signingKeyId, CreateIndex, ModifyIndex }) => ({
							certificate,
							signingKeyId,
							createIndex: CreateIndex,
							modifyIndex: ModifyIndex,
						})),
					};
				},
			}),
		async signService({ service, publicKey }, options) {
			const fields = { Service: service, PublicKey: publicKey };
			const { Certificate, URI, Index } = await sendWrite(caller, methods.signService, fields, options);
			return { certificate: Certificate, uri: URI, index: Index };
		},
		async signAgent({ node, publicKey, dnsNames, ipAddresses }, options) {
			const fields = { Node: node, PublicKey: publicKey, DNSNames: [...dnsNames], IPAddresses: [...ipAddresses] };
			const { Certificate, URI, Index } = await sendWrite(caller, methods.signAgent, fields, options);
			return { certificate: Certificate, uri: URI, index: Index };
		},
	};
}

/** Returns the RPC methods that list the root certificates and sign certificates on a server. */
export function caServed(
	{ authority: ca }: Endpoints,
	{
		datacenter,
		autoEncrypt,
	}: { readonly datacenter: string; readonly autoEncrypt?: () => AutoEncryptSettings | undefined },
): ServedMethod[] {
	if (ca === undefined) return [];

	return [
		servedRead(methods.roots, (_argument, options) => ca.roots(options), rootsToWire),
		bindHandler(methods.signService, async (argument) => {
			const request = { service: argument.Service, publicKey: argument.PublicKey };
			const { certificate, uri, index } = await ca.signService(request, toWriteOptions(argument));
			return { Certificate: certificate, URI: uri, Index: index };
		}),
		bindHandler(methods.signAgent, async (argument) => {
			const { Node: node, PublicKey: publicKey, DNSNames, IPAddresses } = argument;
			const request = { node, publicKey, dnsNames: DNSNames ?? [], ipAddresses: IPAddresses ?? [] };
			const { certificate, uri, index } = await ca.signAgent(request, toWriteOptions(argument));
			return { Certificate: certificate, URI: uri, Index: index };
		}),
		bindHandler(methods.sign, (argument) =>
			signConsulCsr(ca, { csr: argument.CSR, datacenter }, toWriteOptions(argument)),
		),
		...(autoEncrypt === undefined ? [] : [autoEncryptServed(ca, datacenter, autoEncrypt)]),
	];
}

/** Returns the method that handles the first request of a Consul client agent, which has no certificate yet. */
function autoEncryptServed(
	ca: CaEndpoints,
	datacenter: string,
	getSettings: () => AutoEncryptSettings | undefined,
): ServedMethod {
	return bindHandler(methods.autoEncryptSign, async (argument) => {
		const currentSettings = getSettings();
		if (currentSettings === undefined) throw new DiscoError("NOT_SUPPORTED", autoEncryptDisabledMessage);

		const options = toWriteOptions(argument);
		const certificate = await signConsulCsr(ca, { csr: argument.CSR, datacenter }, options);
		const roots = await ca.roots({ ...options, consistency: "default", minIndex: 0, maxWaitMs: 0 });

		return {
			IssuedCert: certificate,
			ConnectCARoots: { ...toQueryMeta(roots), ...rootsToWire(roots.value) },
			ManualCARoots: [...currentSettings.authorities],
			GossipKey: "",
			VerifyServerHostname: currentSettings.verifyServerHostname,
		};
	});
}

/**
 * Converts the root certificates to Consul's message. The first root is the active one. Private keys are never sent.
 */
function rootsToWire(caRoots: CaRoots | undefined) {
	if (caRoots === undefined) return { ActiveRootID: "", TrustDomain: "", Roots: null };

	const { trustDomain, roots } = caRoots;
	const messages = roots.map((root, position) => {
		const { id, serialNumber, notBeforeMs, notAfterMs } = parseRootDetails(root.certificate);
		return {
			ID: id,
			Name: rootName,
			SerialNumber: serialNumber,
			SigningKeyID: root.signingKeyId,
			ExternalTrustDomain: trustDomain.replace(/\.consul$/, ""),
			NotBefore: encodeTimeMs(notBeforeMs),
			NotAfter: encodeTimeMs(notAfterMs),
			RootCert: root.certificate,
			IntermediateCerts: null,
			SigningCert: "",
			SigningKey: "",
			Active: position === 0,
			RotatedOutAt: encodeTimeMs(undefined),
			PrivateKeyType: "ec",
			PrivateKeyBits: 256,
			CreateIndex: root.createIndex,
			ModifyIndex: root.modifyIndex,
		};
	});

	return { ActiveRootID: messages[0]?.ID ?? "", TrustDomain: trustDomain, Roots: messages };
}

const rootName = "disco CA";
