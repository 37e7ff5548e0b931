import { expect, it } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { type Logger, silentLogger } from "../../../lib/log/index.ts";
import { createCa, createKeyPair, signCertificate } from "../../../lib/x509/index.ts";
import { fileRenewalAdvice, findCertificateProblems, watchCertificates } from "./watch-certificates.ts";

const dayMs = 86_400_000;
const nowMs = Date.UTC(2026, 0, 1);
const { publicKey } = createKeyPair();

/** Returns a certificate that is valid for `days` and was issued `ageDays` ago. */
function certificate({
	days,
	ageDays,
	authorityDays = 3650,
}: Record<"days" | "ageDays", number> & { authorityDays?: number }) {
	const beganMs = nowMs - ageDays * dayMs;
	const ca = createCa({ commonName: "ca" }, { days: authorityDays, nowMs: beganMs });
	const pem = signCertificate(ca, { publicKey, subject: { commonName: "s1" }, days, nowMs: beganMs });
	return { source: "s1.pem", pem, authorities: [ca.certificate], renewal: fileRenewalAdvice };
}

it.each([
	["is new", { days: 365, ageDays: 0 }, []],
	["has 31 days left", { days: 365, ageDays: 334 }, []],
	["has 29 days left", { days: 365, ageDays: 336 }, ["warn the agent's certificate expires soon"]],
	[
		"expired yesterday",
		{ days: 365, ageDays: 366 },
		["error the agent's certificate has expired, and peers reject it"],
	],
	["has a short life, and is renewed in time", { days: 3, ageDays: 2 }, []],
	["has a short life, and is late", { days: 90, ageDays: 85 }, ["warn the agent's certificate expires soon"]],
	[
		"has an authority that expires first",
		{ days: 365, ageDays: 80, authorityDays: 90 },
		["warn the CA of the agent's certificate expires soon"],
	],
])("a certificate that %s", (_, given, expected) => {
	const own = certificate(given);
	const problems = findCertificateProblems([own, own], { nowMs, warningDays: 30 });
	expect(problems.map(({ level, text }) => `${level} ${text}`)).toEqual(expected);
});

it("warns once a day, and immediately about another certificate", () => {
	const clock = new FakeClock(nowMs);
	const lines: string[] = [];
	const logger: Logger = { ...silentLogger, warn: (_, fields) => void lines.push(String(fields?.["file"])) };
	let own = certificate({ days: 365, ageDays: 350 });
	const watch = watchCertificates({ certificates: () => [own], warningDays: () => 30, firstMs: 0, clock, logger });
	clock.advance(dayMs / 2);

	expect(lines).toEqual(["s1.pem"]);
	clock.advance(dayMs);
	expect(lines).toEqual(["s1.pem", "s1.pem"]);

	own = { ...certificate({ days: 365, ageDays: 340 }), source: "other.pem" };
	watch.recheck();
	clock.advance(0);
	expect(lines).toEqual(["s1.pem", "s1.pem", "other.pem"]);

	watch.stop();
	expect(clock.pendingCount).toBe(0);
});
