import { isAbsolute } from "node:path";
import { DiscoError } from "../../../lib/errors.ts";
import { createKeyPair } from "../../../lib/x509/index.ts";
import type { CommandIo } from "../../command.ts";
import { withClient } from "../../input/client-flags.ts";
import { jsonText, wantsJson } from "../../output/format.ts";
import { consulFiles, installScript } from "./consul-configuration.ts";

const dirDefault = "/etc/consul.d";

/** Admits a Consul client agent, and prints a script that writes its configuration. */
export async function createConsulClient(
	kind: string,
	values: Parameters<typeof withClient>[0] & {
		readonly node?: string;
		readonly ttl?: string;
		readonly uses?: number;
		readonly "auto-encrypt"?: boolean;
		readonly "config-dir"?: string;
		readonly format?: string;
	},
	io: CommandIo,
): Promise<number> {
	const { node, ttl, uses, "config-dir": configDir = dirDefault } = values;
	if (kind !== "client") throw invalid("Consul agents can join this cluster only as clients; specify client");
	if (node === undefined) throw invalid("specify the Consul agent's node with -node=NAME");
	if (ttl !== undefined || uses !== undefined) throw invalid("options -ttl and -uses cannot be used with -consul");
	if (!isAbsolute(configDir)) throw invalid(`option -config-dir: "${configDir}" is not an absolute path`);

	// Remove trailing slashes, unless the path is just "/".
	const dir = configDir.replace(/(?<=.)\/+$/, "");
	const usesAutoEncrypt = values["auto-encrypt"] === true;
	const isJson = wantsJson(values.format);

	// The private key is created here, so that the servers never have it.
	const keys = usesAutoEncrypt ? undefined : createKeyPair();
	const agent = { Node: node, ...(keys === undefined ? {} : { PublicKey: keys.publicKey }) };
	const admission = await withClient(values, io, ({ membership }) => membership.admitConsulAgent(agent));

	const files = consulFiles(admission, { dir, privateKey: keys?.privateKey });
	io.stdout(
		isJson
			? jsonText({
					Files: Object.fromEntries(Object.entries(files).map(([name, text]) => [`${dir}/${name}`, text])),
				})
			: installScript(files, { dir, node }),
	);
	return 0;
}

function invalid(message: string): DiscoError {
	return new DiscoError("ARGUMENT_INVALID", message);
}
