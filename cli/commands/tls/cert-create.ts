import { createPrivateKey, generateKeyPairSync, type KeyObject, X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { isIP } from "node:net";
import { DiscoError } from "../../../lib/errors.ts";
import { describeFileError } from "../../../lib/node/file-reason.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { findKeyProblem } from "../../../lib/tls/key-problem.ts";
import { certificateBlocks, readCertificatesInFile, readPemText } from "../../../lib/tls/pem.ts";
import { createCertificate } from "../../../lib/x509/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { requireDays, requireName } from "./ca-create.ts";
import { certificateMode, keyMode, requireAbsent, writeNewFile } from "./files.ts";

export const certCreate = simpleCommand({
	usage: "[options]",
	about: `Create a certificate in the current directory, signed by the CA from "tls ca create": DC-server-DOMAIN-N.pem and its key.

  disco tls cert create -server -dc=dc1
  disco tls cert create -client`,
	flags: {
		"additional-dnsname": { kind: "list", usage: "Additional DNS name; can be repeated", placeholder: "name" },
		"additional-ipaddress": { kind: "list", usage: "Additional IP address; can be repeated", placeholder: "address" },
		ca: { kind: "string", usage: "CA certificate (default: DOMAIN-agent-ca.pem)", placeholder: "path" },
		cli: { kind: "bool", usage: "Create a certificate for the command line" },
		client: { kind: "bool", usage: "Create a certificate for a client agent" },
		days: { kind: "int", usage: "Days until the certificate expires (default: 365)" },
		dc: { kind: "string", usage: "Datacenter of the agent (default: dc1)" },
		domain: { kind: "string", usage: "Domain of the agents (default: consul)" },
		key: { kind: "string", usage: "CA private key (default: DOMAIN-agent-ca-key.pem)", placeholder: "path" },
		node: { kind: "string", usage: "Name of the server's node (with -server)" },
		server: { kind: "bool", usage: "Create a certificate for a server" },
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const kinds = (["server", "client", "cli"] as const).filter((each) => values[each] === true);
		const [kind] = kinds;
		if (kind === undefined || kinds.length > 1) {
			throw new DiscoError("ARGUMENT_INVALID", "specify exactly one of -server, -client and -cli");
		}
		if (values.node !== undefined && kind !== "server") {
			throw new DiscoError("ARGUMENT_INVALID", "-node can only be used with -server");
		}

		const domain = requireName("domain", values.domain ?? "consul");
		const dc = requireName("dc", values.dc ?? "dc1");
		if (values.node !== undefined) requireName("node", values.node);
		const days = requireDays(values.days ?? 365);
		const ipAddresses = values["additional-ipaddress"] ?? [];
		for (const address of ipAddresses) {
			if (isIP(address) === 0) {
				throw new DiscoError("FLAG_VALUE_INVALID", `option -additional-ipaddress: "${address}" is not an IP address`);
			}
		}

		const ca = readCa(values.ca ?? `${domain}-agent-ca.pem`, values.key ?? `${domain}-agent-ca-key.pem`);
		const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "prime256v1" });
		const name = `${kind}.${dc}.${domain}`;
		const nodeNames = values.node === undefined ? [] : [`${values.node}.${name}`];
		const loopback = kind === "cli" ? [] : ["127.0.0.1"];
		const certificate = createCertificate(
			{
				subject: [["CN", name]],
				issuer: ca.certificate,
				publicKey,
				days,
				nowMs: nodeClock.nowMs(),
				dnsNames: [...(values["additional-dnsname"] ?? []), ...nodeNames, name, "localhost"],
				ipAddresses: [...ipAddresses, ...loopback],
				// Client agents get the server usage too, because they use the certificate to serve their HTTPS API.
				usages: kind === "cli" ? ["client"] : ["server", "client"],
			},
			ca.key,
		);

		const prefix = `${dc}-${kind}-${domain}`;
		let number = 0;
		while (existsSync(`${prefix}-${number}.pem`)) number++;
		const certificateFile = `${prefix}-${number}.pem`;
		const keyFile = `${prefix}-${number}-key.pem`;
		requireAbsent(certificateFile, keyFile);

		writeNewFile(keyFile, privateKey.export({ type: "sec1", format: "pem" }).toString(), keyMode);
		writeNewFile(certificateFile, certificate, certificateMode);
		io.stdout(`Written: ${certificateFile}\nWritten: ${keyFile}\n`);
		return 0;
	},
});

/** Reads the CA's certificate and key. Fails with `TLS_FILE_UNREADABLE` if either is unusable or they do not match. */
function readCa(
	certificateFile: string,
	keyFile: string,
): { readonly certificate: X509Certificate; readonly key: KeyObject } {
	const certificates = readCaFile(certificateFile, "certificate", readCertificatesInFile);
	if (certificates === undefined)
		throw unreadableError(`${certificateFile} does not contain a CA certificate in PEM format`);

	const text = readCaFile(keyFile, "key", readPemText);
	const keyProblem = findKeyProblem({ path: keyFile, text });
	if (keyProblem !== undefined) throw unreadableError(keyProblem);

	const key = createPrivateKey(text);
	if (!["rsa", "ec", "ed25519"].includes(key.asymmetricKeyType ?? ""))
		throw unreadableError(
			`${keyFile} contains a key of type ${key.asymmetricKeyType}; use a CA with an RSA, EC or Ed25519 key`,
		);

	// The file may contain a whole chain, in any order, so pick the certificate that matches the key.
	const certificate = certificateBlocks(certificates)
		.map((block) => new X509Certificate(block))
		.find((each) => each.checkPrivateKey(key));
	if (certificate === undefined)
		throw unreadableError(
			`${keyFile} is not the key for ${certificateFile}; specify a matching pair with -ca and -key`,
		);
	return { certificate, key };
}

function readCaFile<Value>(path: string, fileKind: string, read: (path: string) => Value): Value {
	try {
		return read(path);
	} catch (error) {
		throw unreadableError(
			`failed to read the CA ${fileKind} ${path}: ${describeFileError(error)}; create a CA with disco tls ca create`,
		);
	}
}

function unreadableError(text: string): DiscoError {
	return new DiscoError("TLS_FILE_UNREADABLE", text);
}
