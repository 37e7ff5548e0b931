import { shellWord } from "../../../text/shell.ts";
import { freeBytesMin } from "../../index.ts";
import type { Facts } from "../facts.ts";
import { type Finding, failure, warning } from "../finding.ts";
import type { CertificateFact } from "../machine/certificates.ts";
import { announcesFullDisk, diskAdvice } from "./condition-rules.ts";

/** A disk with fewer free inodes than this counts as nearly full. */
const freeFilesMin = 1_000;
/**
 * The lowest open-file limit that causes no warning. A few hundred clients with blocking queries would exhaust a lower
 * one.
 */
const openFilesMin = 4_096;
/** Using more than this fraction of the open-file limit is reported as a failure. */
const openFilesShareMax = 0.8;
/** A certificate that expires sooner than this causes a warning. */
export const certificateLeftMsMin = 14 * 24 * 3_600_000;
const renewalAdvice =
	"create a new certificate (disco tls cert create), replace the old one with it, and run disco reload";

/** Rules about the agent's machine, its DNS and certificates. */
export const machineRules: readonly ((facts: Facts, nowMs: number) => readonly Finding[])[] = [
	findNotifyFailures,
	findDnsProblems,
	findResolverProblems,
	findDiskProblems,
	findOpenFileProblems,
	findAgentCertificateProblems,
];

function findNotifyFailures({ notifyFailures = [] }: Facts): readonly Finding[] {
	return notifyFailures.map((text) => warning("notify-failed", text, "disco notify test"));
}

/** Explains why the agent's DNS server could not resolve the agent's own node. */
function findDnsProblems({ dns, node, domain, leader, deniesByDefault, revision }: Facts): readonly Finding[] {
	if (dns === "silent")
		return [
			failure(
				"dns-silent",
				"the agent's DNS is not responding",
				"check whether a firewall blocks its UDP port, and check the ports.dns and addresses.dns settings",
			),
		];

	if (dns === "unknown" && leader !== "" && deniesByDefault) {
		// Consul agents have no dedicated DNS token, so they need the default token instead.
		const token = revision.startsWith("disco") ? "dns" : "default";
		return [
			warning(
				"dns-denied",
				"DNS lookups find nothing, because the agent has no token that can read nodes and services",
				`create a token with disco acl token create -templated-policy builtin/dns, write its SecretID to a file, and run disco acl set-agent-token ${token} @FILE`,
			),
		];
	}

	// Without a leader, lookups are expected to fail, and the `no-leader` problem already reports the cause.
	if (dns === "unknown" && leader !== "")
		return [
			failure(
				"dns-node-unknown",
				`the server at the agent's DNS address cannot resolve ${node}.node.${domain}`,
				"check whether another program is listening there (ss -lunp), and check the agent's log to see why it cannot register its node",
			),
		];

	return [];
}

function findResolverProblems({ resolver, domain }: Facts): readonly Finding[] {
	if (resolver === undefined || resolver.answer === "found") return [];

	return [
		warning(
			"dns-not-forwarded",
			`the resolver ${resolver.address} does not forward queries for ${domain} to the agent (${resolver.answer})`,
			`forward ${domain} to the agent's DNS port: use a server line in dnsmasq, a stub-zone in unbound, or Domains in systemd-resolved`,
		),
	];
}

/** Reports an open-file limit that is nearly exhausted (a failure) or merely low (a warning). */
function findOpenFileProblems({ process }: Facts): readonly Finding[] {
	if (process === undefined) return [];

	const { openFiles, openFilesMax } = process;
	const isLimitLow = openFilesMax < openFilesMin;
	const isNearlyFull = openFiles > openFilesMax * openFilesShareMax;
	if (!isLimitLow && !isNearlyFull) return [];

	const createFinding = isNearlyFull ? failure : warning;
	return [
		createFinding(
			"descriptors-few",
			`the agent may open only ${openFilesMax} files and connections, and has ${openFiles} open`,
			"raise the limit to 65536 and restart the agent: ulimit -n, LimitNOFILE= (systemd) or --ulimit nofile= (docker)",
		),
	];
}

function findAgentCertificateProblems({ certificates }: Facts, nowMs: number): readonly Finding[] {
	return certificates.flatMap((certificate) => certificateProblems(certificate, renewalAdvice, nowMs));
}

function findDiskProblems({ disk, members, node }: Facts): readonly Finding[] {
	if (disk === undefined) return [];
	const { dir, isWritable, mode } = disk;
	const problems: Finding[] = [];

	// A server that announces a full disk through gossip is already reported by another rule.
	const spaceLeft = describeLowSpace(disk);
	if (spaceLeft !== undefined && !announcesFullDisk({ members }, node))
		problems.push(failure("disk-full", `${dir} has ${spaceLeft} left; the agent stops if it cannot write`, diskAdvice));

	if (!isWritable) {
		const advice =
			"run disco doctor as the agent's user; if the agent cannot write either, make that user the directory's owner (chown)";
		problems.push(failure("folder-unwritable", `this user cannot write to ${dir}`, advice));
	}

	const isWritableByOthers = (mode & 0o022) !== 0;
	if (isWritableByOthers) {
		const text = `other users may write to ${dir} (mode ${mode.toString(8)})`;
		problems.push(warning("folder-open", text, `chmod 700 ${shellWord(dir)}`));
	}

	return problems;
}

/** Describes the remaining space if the disk is nearly full. Otherwise returns undefined. */
function describeLowSpace({ freeBytes, freeFiles }: NonNullable<Facts["disk"]>): string | undefined {
	if (freeBytes < freeBytesMin) return `${Math.floor(freeBytes / 1024 / 1024)} MiB`;
	if (freeFiles !== undefined && freeFiles < freeFilesMin) return `room for ${freeFiles} files`;
	return undefined;
}

/** Reports a certificate that has expired, is not valid yet, or expires soon. */
export function certificateProblems(
	{ source, notBeforeMs, notAfterMs }: CertificateFact,
	renewAdvice: string,
	nowMs: number,
): readonly Finding[] {
	if (notAfterMs <= nowMs) {
		const since = { Since: new Date(notAfterMs).toISOString() };
		return [failure("certificate-expired", `${source} expired on ${formatDate(notAfterMs)}`, renewAdvice, since)];
	}

	if (notBeforeMs > nowMs)
		return [
			failure(
				"certificate-early",
				`${source} is not valid before ${formatDate(notBeforeMs)}`,
				"check this machine's clock",
			),
		];

	return notAfterMs - nowMs < certificateLeftMsMin
		? [warning("certificate-expires", `${source} is valid only until ${formatDate(notAfterMs)}`, renewAdvice)]
		: [];
}

function formatDate(ms: number): string {
	return new Date(ms).toISOString().slice(0, 10);
}
