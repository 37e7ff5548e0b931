import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/**
 * Creates a CA, and a server certificate for each datacenter, in a directory. Returns a datacenter's configuration
 * file, which makes its agents talk to each other only over TLS.
 */
export function makeCertificates(
	dir: string,
	disco: string,
	datacenters: readonly string[],
): (datacenter: string) => string {
	mkdirSync(dir, { recursive: true });
	const tls = (...args: readonly string[]) =>
		execFileSync(process.execPath, [disco, "tls", ...args], { cwd: dir, stdio: ["ignore", "ignore", "inherit"] });
	tls("ca", "create");
	for (const datacenter of datacenters) {
		tls("cert", "create", "-server", `-dc=${datacenter}`);
		writeFileSync(join(dir, `${datacenter}.hcl`), configuration(dir, datacenter));
	}
	return (datacenter) => join(dir, `${datacenter}.hcl`);
}

function configuration(dir: string, datacenter: string): string {
	return `
tls {
  internal_rpc {
    ca_file   = "${dir}/consul-agent-ca.pem"
    cert_file = "${dir}/${datacenter}-server-consul-0.pem"
    key_file  = "${dir}/${datacenter}-server-consul-0-key.pem"
    verify_incoming        = true
    verify_outgoing        = true
    verify_server_hostname = true
  }
}
`;
}
