import { shellWord } from "../../lib/text/shell.ts";
import { freeBytesMin } from "../../protocol/api/index.ts";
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
export const renewalAdvice =
	"create a new certificate (disco tls cert create), replace the old one with it, and run disco reload";

/** Rules about the agent's machine and certificates. */
export const machineRules: readonly ((facts: Facts, nowMs: number) => readonly Finding[])[] = [
	findNotifyFailures,
	findDiskProblems,
	findOpenFileProblems,
	findAgentCertificateProblems,
];

function findNotifyFailures({ notifyFailures }: Facts): readonly Finding[] {
	return notifyFailures.map((text) => warning("notify-failed", text, "disco notify test"));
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
			"make the agent's user the directory's owner (chown). With Consul, first run this command as that user";
		problems.push(failure("folder-unwritable", `the data directory ${dir} is not writable`, advice));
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
	{ source, notBeforeMs, notAfterMs }: Omit<CertificateFact, "isServerCertificate">,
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
