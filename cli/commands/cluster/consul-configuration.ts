import type { ConsulAgentAdmission } from "../../../client/index.ts";
import { shellWord } from "../../../lib/text/shell.ts";
import { includesStage } from "../../../protocol/api/index.ts";

/** The contents of a Consul client agent's files, by path. The paths are relative to its configuration directory. */
export type ConsulFiles = Readonly<Record<string, string>>;

const serverPortDefault = 8300;
/** The data directory of HashiCorp's packages. Consul does not start without one. */
const dataDir = "/opt/consul";
/**
 * The PEM files are in a subdirectory, because Consul warns about unknown file types in its configuration directory but
 * ignores subdirectories.
 */
const fileNames = {
	settings: "disco.hcl",
	data: "disco-data.hcl",
	ca: "disco/ca.pem",
	cert: "disco/agent.pem",
	key: "disco/agent-key.pem",
};

/**
 * Returns all configuration files of a Consul client agent. If `privateKey` is undefined, they enable `auto_encrypt`,
 * with which the agent requests its certificate from the servers.
 */
export function consulFiles(
	admission: ConsulAgentAdmission,
	{ dir, privateKey }: { readonly dir: string; readonly privateKey: string | undefined },
): ConsulFiles {
	const { Authorities: caCerts, Certificate: certificate } = admission;
	return {
		[fileNames.settings]: renderSettings(admission, dir, privateKey !== undefined),
		[fileNames.data]: `data_dir = "${dataDir}"\n`,
		[fileNames.ca]: caCerts.join(""),
		...(privateKey === undefined ? {} : { [fileNames.cert]: certificate, [fileNames.key]: privateKey }),
	};
}

function renderSettings(admission: ConsulAgentAdmission, dir: string, hasCertificate: boolean): string {
	const { Node: node, Datacenter: datacenter, Domain: domain, GossipKey: gossipKey, Tokens: tokens } = admission;
	const { CertificateExpires: expires, Join: join, Servers: servers } = admission;
	const path = (name: string) => JSON.stringify(`${dir}/${name}`);
	const serverPort = Number(/:(\d+)$/.exec(servers[0] ?? "")?.[1] ?? serverPortDefault);
	const renewalCommand = `disco cluster token create -consul -node=${node} client`;

	return [
		`# Made by disco for the client agent "${node}". It contains secrets.`,
		`datacenter = ${JSON.stringify(datacenter)}`,
		...(domain === "consul" ? [] : [`domain = ${JSON.stringify(domain)}`]),
		`node_name = ${JSON.stringify(node)}`,
		"server = false",
		`encrypt = ${JSON.stringify(gossipKey)}`,
		...plainGossipSettings(admission),
		`retry_join = ${JSON.stringify(join)}`,
		...(serverPort === serverPortDefault ? [] : [`ports { server = ${serverPort} }`]),
		"acl {",
		"  enabled = true",
		'  default_policy = "deny"',
		"  tokens {",
		`    agent = ${JSON.stringify(tokens.Agent)}`,
		"    # DNS needs this one. Programs without a token can find services and nodes with it.",
		`    default = ${JSON.stringify(tokens.DNS)}`,
		"  }",
		"}",
		...(hasCertificate
			? [`# The certificate is valid until ${expires.slice(0, 10)}. For a new one, run this again: ${renewalCommand}`]
			: ["# The agent gets its certificate from the servers, and renews it.", "auto_encrypt { tls = true }"]),
		"tls {",
		"  internal_rpc {",
		`    ca_file = ${path(fileNames.ca)}`,
		...(hasCertificate ? [`    cert_file = ${path(fileNames.cert)}`, `    key_file = ${path(fileNames.key)}`] : []),
		"    verify_outgoing = true",
		"    verify_server_hostname = true",
		"  }",
		"}",
		"",
	].join("\n");
}

/**
 * Returns the settings that make the agent accept unencrypted gossip, which other agents still send while an open
 * cluster is being secured. Returns no lines once the cluster requires encryption.
 *
 * The agent encrypts its outgoing gossip from the start, because it would otherwise need another restart before the
 * others require encryption. Other Consul agents that do not have the key yet reach it indirectly, through disco's
 * agents.
 */
function plainGossipSettings({ Stage: stage }: ConsulAgentAdmission): readonly string[] {
	if (stage === undefined || includesStage(stage, "required")) return [];
	return [
		"# Remove these lines when disco cluster secure has reached the last stage.",
		"encrypt_verify_incoming = false",
	];
}

/** Returns a shell script that writes the files into the directory. An existing configuration keeps its `data_dir`. */
export function installScript(
	files: ConsulFiles,
	{ dir, node }: { readonly dir: string; readonly node: string },
): string {
	const { [fileNames.data]: dataDirSetting = "", ...otherFiles } = files;

	return [
		"#!/bin/sh",
		`# Configures the Consul agent of "${node}" as a client of this cluster. Run it on the agent's machine, for example with:`,
		`#   disco cluster token create -consul -node=${node} client | ssh ${node} sudo sh`,
		"# It contains secrets.",
		"set -eu",
		"umask 077",
		`mkdir -p ${shellWord(`${dir}/disco`)}`,
		`cd ${shellWord(dir)}`,
		...Object.entries(otherFiles).map(([name, text]) => writeFileCommand(name, text)),
		"if ! grep -qs data_dir -- *.hcl *.json; then",
		writeFileCommand(fileNames.data, dataDirSetting),
		"fi",
		"# The agent may run as the user to whom the folder belongs.",
		'owner=$(stat -c %u:%g . 2>/dev/null) && chown -R "$owner" disco*',
		`echo "Written to ${dir.replaceAll(/["$`\\]/g, "\\$&")}. Now restart the agent, for example with: systemctl restart consul"`,
		"",
	].join("\n");
}

function writeFileCommand(name: string, text: string): string {
	return `cat > ${name} <<'EOF'\n${text}EOF`;
}
