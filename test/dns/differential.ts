import { decode } from "dns-packet";
import type { Random } from "../../lib/env/index.ts";
import { type DnsAddress, overTcp, overUdp } from "./exchange.ts";
import { describeQuestion, type FuzzQuestion, questionPacket } from "./fuzz-questions.ts";

/** The parts of an answer that are compared. The record order, the SOA serial number and the message ID are ignored. */
interface ComparedAnswer {
	readonly head: string;
	readonly sections: readonly (readonly string[])[];
	readonly bytes: number;
}

/**
 * Maximum number of attempts if the answers differ. Retries are needed because both programs shuffle their records, and
 * a truncated answer contains a random selection.
 */
const attemptsMax = 200;

/**
 * Sends a question to both programs. Returns undefined if the answers are equal, or if over many attempts each program
 * returns all records that the other one returns. Otherwise returns a description of the difference.
 */
export async function difference(
	question: FuzzQuestion,
	ours: DnsAddress,
	theirs: DnsAddress,
	random: Random,
): Promise<string | undefined> {
	const union = { ours: new Set<string>(), theirs: new Set<string>() };
	let last = "";

	for (let attempt = 0; attempt < attemptsMax; attempt++) {
		const packet = questionPacket(question, Math.floor(random.next() * 65_536));
		const exchange = question.tcp ? overTcp : overUdp;
		const [our, their] = await Promise.all([exchange(ours, packet), exchange(theirs, packet)]);
		const [ourSeen, theirSeen] = [seen(our, packet, ours.host), seen(their, packet, theirs.host)];
		if (text(ourSeen) === text(theirSeen)) return undefined;
		// Compare the lengths only if the records are equal; they then show how names are compressed.
		const sameRecords = text({ ...ourSeen, bytes: 0 }) === text({ ...theirSeen, bytes: 0 });
		for (const fact of facts(ourSeen, sameRecords)) union.ours.add(fact);
		for (const fact of facts(theirSeen, sameRecords)) union.theirs.add(fact);
		last = `  ours   ${text(ourSeen)}\n  theirs ${text(theirSeen)}`;
		if (sameSet(union.ours, union.theirs) && attempt > 2) return undefined;
		// A missing answer is never random.
		if ((our === undefined || their === undefined) && attempt > 0) break;
	}

	const onlyOurs = [...union.ours].filter((fact) => !union.theirs.has(fact));
	const onlyTheirs = [...union.theirs].filter((fact) => !union.ours.has(fact));
	return `${describeQuestion(question)}\n  only ours   ${onlyOurs.join(" | ")}\n  only theirs ${onlyTheirs.join(" | ")}\n${last}`;
}

function sameSet(left: ReadonlySet<string>, right: ReadonlySet<string>): boolean {
	return left.size === right.size && [...left].every((item) => right.has(item));
}

function facts({ head, sections, bytes }: ComparedAnswer, withLength: boolean): readonly string[] {
	return [
		head,
		...(withLength ? [`bytes ${bytes}`] : []),
		...sections.flatMap((records, at) => records.map((record) => `${at}: ${record}`)),
	];
}

function text({ head, sections, bytes }: ComparedAnswer): string {
	return `${head} ${bytes} bytes [${sections.map((records) => [...records].sort().join(", ")).join("] [")}]`;
}

function seen(reply: Buffer | undefined, packet: Buffer, host: string): ComparedAnswer {
	if (reply === undefined) return { head: "silence", sections: [], bytes: 0 };
	const flags = reply.readUInt16BE(2).toString(16);
	const sameId = reply.readUInt16BE(0) === packet.readUInt16BE(0);
	const counts = [4, 6, 8, 10].map((at) => reply.readUInt16BE(at)).join(",");
	const head = `${sameId ? "" : "other id "}flags ${flags} counts ${counts}`;
	let message: ReturnType<typeof decode>;

	try {
		message = decode(reply);
	} catch (error) {
		return { head: `${head} unreadable: ${String(error)}`, sections: [], bytes: reply.length };
	}

	const question = (message.questions ?? []).map(({ name, type }) => `${name} ${type}`);
	const sections = [message.answers, message.authorities, message.additionals].map((records) =>
		(records ?? []).map((record) => recordText(record).replaceAll(host, "OWN-ADDRESS")),
	);

	return { head, sections: [question, ...sections], bytes: reply.length };
}

function recordText(record: object): string {
	const shown: Record<string, unknown> = { ...record };
	delete shown["flush"];
	const data = shown["data"];
	if (shown["type"] === "SOA" && typeof data === "object") shown["data"] = { ...data, serial: 0 };
	if (Array.isArray(data)) shown["data"] = data.map((part: Uint8Array) => Buffer.from(part).toString("latin1"));
	return JSON.stringify(shown, (_key, value: unknown) =>
		typeof value === "object" && value !== null && "type" in value && value.type === "Buffer"
			? Buffer.from((value as unknown as { data: number[] }).data).toString("hex")
			: value,
	);
}
