import { createHash, generateKeyPairSync } from "node:crypto";
import { DiscoError } from "../../../lib/errors.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { createCertificate, type NamePart } from "../../../lib/x509/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { certificateMode, keyMode, requireAbsent, writeNewFile } from "./files.ts";

export const caCreate = simpleCommand({
	usage: "[options]",
	about: `Create a certificate authority (CA) in the current directory: DOMAIN-agent-ca.pem and its key DOMAIN-agent-ca-key.pem.

  disco tls ca create -days=3650`,
	flags: {
		"additional-name-constraint": {
			kind: "list",
			usage: "With -name-constraint: additional DNS domain that the CA may sign for; can be repeated",
			placeholder: "domain",
		},
		"cluster-id": { kind: "string", usage: "Accepted for compatibility", hidden: true },
		"common-name": { kind: "string", usage: "Name of the CA (default: generated)", placeholder: "name" },
		days: { kind: "int", usage: "Days until the CA expires (default: 1825)" },
		domain: { kind: "string", usage: "Domain of the agents (default: consul)" },
		"name-constraint": { kind: "bool", usage: "Restrict the CA to the domain, localhost and the additional domains" },
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const domain = requireName("domain", values.domain ?? "consul");
		const days = requireDays(values.days ?? 1825);
		const additional = values["additional-name-constraint"] ?? [];
		if (additional.length > 0 && values["name-constraint"] !== true) {
			throw new DiscoError("ARGUMENT_INVALID", "-additional-name-constraint needs -name-constraint");
		}

		const certificateFile = `${domain}-agent-ca.pem`;
		const keyFile = `${domain}-agent-ca-key.pem`;
		requireAbsent(certificateFile, keyFile);

		const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "prime256v1" });
		const keyFingerprint = createHash("sha256")
			.update(publicKey.export({ type: "spki", format: "der" }))
			.digest("hex")
			.slice(0, 16);
		const subject: readonly NamePart[] = [
			["O", "disco"],
			["CN", values["common-name"] ?? `disco Agent CA ${keyFingerprint}`],
		];
		const permittedDomains = values["name-constraint"] === true ? [domain, "localhost", ...additional] : [];

		const certificate = createCertificate(
			{
				subject,
				publicKey,
				days,
				nowMs: nodeClock.nowMs(),
				caConstraints: { permittedDomains },
			},
			privateKey,
		);

		writeNewFile(keyFile, privateKey.export({ type: "sec1", format: "pem" }).toString(), keyMode);
		writeNewFile(certificateFile, certificate, certificateMode);
		io.stdout(`Written: ${certificateFile}\nWritten: ${keyFile}\n`);
		return 0;
	},
});

/** Returns `text` if it is safe to use in DNS names and file names. Fails with `FLAG_VALUE_INVALID` otherwise. */
export function requireName(flag: string, text: string): string {
	if (!/^[\w-]+(?:\.[\w-]+)*\.?$/.test(text))
		throw new DiscoError(
			"FLAG_VALUE_INVALID",
			`option -${flag} must be a name made of letters, digits, hyphens and dots (got "${text}")`,
		);
	return text;
}

/** Fails with `FLAG_VALUE_INVALID` unless the validity is between one day and 100 years. */
export function requireDays(days: number): number {
	if (days < 1 || days > 36_525)
		throw new DiscoError("FLAG_VALUE_INVALID", `option -days must be between 1 and 36525 (got ${days})`);
	return days;
}
