import { freeBytesMin } from "../../../../lib/api/index.ts";
import { shellWord } from "../../output/shell-word.ts";
import type { Facts } from "../facts.ts";
import { critical, type Finding, warning } from "../finding.ts";
import { announcesFullDisk, diskAdvice } from "./condition-rules.ts";

const freeFilesMin = 1_000;
/** Smallest limit for open files that causes no warning. A few hundred clients with blocking queries would exhaust a lower one. */
const openFilesMin = 4_096;
const openFilesShareMax = 0.8;
const certificateLeftMsMin = 14 * 24 * 3_600_000;

/** Rules about the agent's machine, its DNS and certificates. */
export const machineRules: readonly ((facts: Facts, nowMs: number) => readonly Finding[])[] = [
	({ dns, node, domain, leader, deniesByDefault, revision }) => {
		if (dns === "silent")
			return [
				critical(
					"DNS_SILENT",
					"the agent's DNS does not answer",
					"look for a firewall on its UDP port, and at dns in ports and addresses",
				),
			];
		if (dns === "unknown" && leader !== "" && deniesByDefault) {
			// Consul's agents have no token only for DNS.
			const token = revision.startsWith("disco") ? "dns" : "default";
			return [
				warning(
					"DNS_DENIED",
					"DNS finds nothing, because the agent has no token that may read nodes and services",
					`disco acl token create -templated-policy builtin/dns creates one; write its SecretID to a file and run disco acl set-agent-token ${token} @FILE`,
				),
			];
		}
		// Without a leader, NO_LEADER already reports the cause.
		if (dns === "unknown" && leader !== "")
			return [
				critical(
					"DNS_NODE_UNKNOWN",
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
						"DNS_NOT_FORWARDED",
						`the resolver ${resolver.address} does not forward questions for ${domain} to the agent (${resolver.answer})`,
						`forward ${domain} to the agent's DNS port: a server line of dnsmasq, a stub-zone of unbound, or Domains of systemd-resolved`,
					),
				],
	({ disk, members, node }) => {
		if (disk === undefined) return [];
		const { folder, freeBytes, freeFiles, isWritable, mode } = disk;
		const room =
			freeBytes < freeBytesMin
				? `${Math.floor(freeBytes / 1024 / 1024)} MiB`
				: freeFiles !== undefined && freeFiles < freeFilesMin
					? `room for ${freeFiles} files`
					: undefined;
		return [
			...(room === undefined || announcesFullDisk({ members }, node)
				? []
				: [critical("DISK_FULL", `${folder} has ${room} left; an agent that cannot write stops`, diskAdvice)]),
			...(isWritable
				? []
				: [
						critical(
							"FOLDER_UNWRITABLE",
							`this user cannot write to ${folder}`,
							"run disco doctor as the agent's user; if the agent cannot write either, give it the folder (chown)",
						),
					]),
			...((mode & 0o022) === 0
				? []
				: [
						warning(
							"FOLDER_OPEN",
							`other users may write to ${folder} (mode ${mode.toString(8)})`,
							`chmod 700 ${shellWord(folder)}`,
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
					(isNearlyFull ? critical : warning)(
						"DESCRIPTORS_FEW",
						`the agent may open only ${openFilesMax} files and connections, and has ${openFiles} open`,
						"raise the limit to 65536 and restart the agent: ulimit -n, LimitNOFILE= (systemd) or --ulimit nofile= (docker)",
					),
				]
			: [];
	},
	({ certificates }, nowMs) =>
		certificates.flatMap(({ source, notBeforeMs, notAfterMs }) => {
			const renew = "make a new one (disco tls cert create), put it in place of the old one and run disco reload";
			if (notAfterMs <= nowMs)
				return [critical("CERTIFICATE_EXPIRED", `${source} has been invalid since ${date(notAfterMs)}`, renew)];
			if (notBeforeMs > nowMs)
				return [
					critical(
						"CERTIFICATE_EARLY",
						`${source} is not valid before ${date(notBeforeMs)}`,
						"look at this machine's clock",
					),
				];
			return notAfterMs - nowMs < certificateLeftMsMin
				? [warning("CERTIFICATE_EXPIRES", `${source} is valid only until ${date(notAfterMs)}`, renew)]
				: [];
		}),
];

function date(ms: number): string {
	return new Date(ms).toISOString().slice(0, 10);
}
