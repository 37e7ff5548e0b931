import type { ClusterAuthority } from "../../../client/index.ts";
import { formatColumns } from "../../../lib/terminal/columns.ts";

/** Describes the progress of a CA rotation. Returns an empty string if none is in progress. */
export function formatCaProgress({ Step: step, Waiting: waiting }: ClusterAuthority): string {
	if (step === "none") return "";

	const connected = waiting.filter((each) => each.Reachable).map((each) => each.Node);
	const offline = waiting.filter((each) => !each.Reachable && !each.Consul);
	const consul = waiting.filter((each) => each.Consul).map((each) => each.Node);

	const lines = [
		// A rotation has two steps: the agents first add the new CA (`trust`), and then get certificates from it (`renew`).
		step === "trust"
			? "A new CA is ready. It will sign certificates once the agents trust it."
			: "A new CA signs certificates. The old one will be removed once no agent needs it.",
	];
	if (connected.length > 0) lines.push(`Not ready yet: ${connected.join(", ")}`);

	if (offline.length > 0) {
		const rows = offline.map((each) => [each.Node, each.CertificateExpires.slice(0, 10)]);
		lines.push(
			"",
			"These agents are not connected. Start them, or remove them with disco cluster remove NODE:",
			formatColumns([["Node", "Certificate until"], ...rows]).trimEnd(),
		);
	}

	if (consul.length > 0) {
		lines.push(
			"",
			`These agents run Consul: ${consul.join(", ")}`,
			"With auto_encrypt, they get a new certificate within a few minutes. For each of the others, run:",
			"  disco cluster token create -consul -node=NAME client",
		);
	}

	return `${lines.join("\n")}\n`;
}
