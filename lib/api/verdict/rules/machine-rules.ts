import { freeBytesMin } from "../../index.ts";
import type { Facts } from "../facts.ts";
import { type Found, failure, warning } from "../found.ts";
import type { CertificateFact } from "../machine/certificates.ts";
import { shellWord } from "../shell-word.ts";
import { announcesFullDisk, diskAdvice } from "./condition-rules.ts";

const freeFilesMin = 1_000;
/** Smallest limit for open files that causes no warning. A few hundred clients with blocking queries would exhaust a lower one. */
const openFilesMin = 4_096;
const openFilesShareMax = 0.8;
export const certificateLeftMsMin = 14 * 24 * 3_600_000;
const renewal = "make a new one (disco tls cert create), put it in place of the old one and run disco reload";

/** Rules about the agent's machine, its DNS and certificates. */
export const machineRules: readonly ((facts: Facts, nowMs: number) => readonly Found[])[] = [
	({ notifyFailures = [] }) => notifyFailures.map((text) => warning("notify-failed", text, "disco notify test")),
	({ dns, node, domain, leader, deniesByDefault, revision }) => {
		if (dns === "silent")
			return [
				failure(
					"dns-silent",
					"the agent's DNS does not answer",
					"look for a firewall on its UDP port, and at dns in ports and addresses",
				),
			];
		if (dns === "unknown" && leader !== "" && deniesByDefault) {
			// Consul's agents have no token only for DNS.
			const token = revision.startsWith("disco") ? "dns" : "default";
			return [
				warning(
					"dns-denied",
					"DNS finds nothing, because the agent has no token that may read nodes and services",
					`disco acl token create -templated-policy builtin/dns creates one; write its SecretID to a file and run disco acl set-agent-token ${token} @FILE`,
				),
			];
		}
		// Without a leader, no-leader already reports the cause.
		if (dns === "unknown" && leader !== "")
			return [
				failure(
					"dns-node-unknown",
					`the agent's DNS address does not know ${node}.node.${domain}`,
					"look whether another program answers there (ss -lunp), and in the agent's log for what keeps it from registering its node",
				),
			];
		return [];
	},
	({ resolver, domain }) =>
		resolver === undefined || resolver.answer === "found"
			? []
			: [
					warning(
						"dns-not-forwarded",
						`the resolver ${resolver.address} does not forward questions for ${domain} to the agent (${resolver.answer})`,
						`forward ${domain} to the agent's DNS port: a server line of dnsmasq, a stub-zone of unbound, or Domains of systemd-resolved`,
					),
				],
	({ disk, members, node }) => {
		if (disk === undefined) return [];
		const { dir, freeBytes, freeFiles, isWritable, mode } = disk;
		const room =
			freeBytes < freeBytesMin
				? `${Math.floor(freeBytes / 1024 / 1024)} MiB`
				: freeFiles !== undefined && freeFiles < freeFilesMin
					? `room for ${freeFiles} files`
					: undefined;
		return [
			...(room === undefined || announcesFullDisk({ members }, node)
				? []
				: [failure("disk-full", `${dir} has ${room} left; an agent that cannot write stops`, diskAdvice)]),
			...(isWritable
				? []
				: [
						failure(
							"folder-unwritable",
							`this user cannot write to ${dir}`,
							"run disco doctor as the agent's user; if the agent cannot write either, make it the directory's owner (chown)",
						),
					]),
			...((mode & 0o022) === 0
				? []
				: [
						warning(
							"folder-open",
							`other users may write to ${dir} (mode ${mode.toString(8)})`,
							`chmod 700 ${shellWord(dir)}`,
						),
					]),
		];
	},
	({ process }) => {
		if (process === undefined) return [];
		const { openFiles, openFilesMax } = process;
		const isNearlyFull = openFiles > openFilesMax * openFilesShareMax;
		return openFilesMax < openFilesMin || isNearlyFull
			? [
					(isNearlyFull ? failure : warning)(
						"descriptors-few",
						`the agent may open only ${openFilesMax} files and connections, and has ${openFiles} open`,
						"raise the limit to 65536 and restart the agent: ulimit -n, LimitNOFILE= (systemd) or --ulimit nofile= (docker)",
					),
				]
			: [];
	},
	({ certificates }, nowMs) => certificates.flatMap((certificate) => certificateProblems(certificate, renewal, nowMs)),
];

export function certificateProblems(
	{ source, notBeforeMs, notAfterMs }: CertificateFact,
	renew: string,
	nowMs: number,
): readonly Found[] {
	if (notAfterMs <= nowMs) {
		const since = { Since: new Date(notAfterMs).toISOString() };
		return [failure("certificate-expired", `${source} has been invalid since ${date(notAfterMs)}`, renew, since)];
	}
	if (notBeforeMs > nowMs)
		return [
			failure(
				"certificate-early",
				`${source} is not valid before ${date(notBeforeMs)}`,
				"look at this machine's clock",
			),
		];
	return notAfterMs - nowMs < certificateLeftMsMin
		? [warning("certificate-expires", `${source} is valid only until ${date(notAfterMs)}`, renew)]
		: [];
}

function date(ms: number): string {
	return new Date(ms).toISOString().slice(0, 10);
}
