import { backoffMs } from "../../../lib/async/backoff.ts";
import { type Clock, pause } from "../../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { FollowReport, FollowResult, Leadership, Server, WriteOptions } from "../../endpoints/index.ts";
import type { EnrollmentContent, EnrollmentRecord } from "../../state/index.ts";
import {
	caId,
	createAgentKey,
	datacenterEntry,
	datacenterIdOf,
	datacenterSigner,
	sealFor,
	signerIdOf,
} from "../identity/index.ts";
import type { PrimaryConnection } from "./datacenter.ts";
import type { Followers } from "./follow.ts";
import { needOf } from "./rotation.ts";

/** A new leader knows which agents are reachable after this time. */
const settleMs = 10_000;
/**
 * How long a call waits for a change, and how long it waits while the agents here still have to follow one. The second time doubles with each call,
 * because an agent can be off for months.
 */
const waitMs = 300_000;
const movingWait = { firstMs: 1_000, maxMs: 30_000 };
const retryDelay = { firstMs: 1_000, maxMs: 60_000 };
/** Failures in a row after which one is logged. The primary datacenter may be away for days. */
const failuresQuiet = 8;
const own: WriteOptions = { datacenter: "", token: "" };

/**
 * Follows the authorities of the primary datacenter while this server leads. If another one signs there, this datacenter gets a new authority of its
 * own from it, and its agents get new certificates. The primary datacenter learns when they have them, and removes its old authority only then.
 */
export function followPrimary(
	server: Server,
	parts: {
		/** Returns undefined in the primary datacenter. */
		readonly primary: () => PrimaryConnection | undefined;
		readonly datacenter: string;
		readonly followers: Followers;
		readonly leadership: Leadership | undefined;
		readonly clock: Clock;
		readonly logger: Logger;
	},
): void {
	const { primary, datacenter, followers, leadership, clock, logger } = parts;
	const table = () => server.store.enrollment;
	const node = datacenterEntry(datacenter);
	let ending: AbortController | undefined;

	/** Returns what this datacenter as a whole trusts, and who signed its authority if all agents have certificates of that one. */
	function reportOf(record: EnrollmentRecord): FollowReport {
		const known = followers.all();
		const agents = table()
			.admissions()
			.filter(({ isRemoved }) => !isRemoved);
		const isTrusted = (id: string) =>
			agents.every(({ nodeId }) => {
				const follower = known.get(nodeId);
				return follower?.isReachable !== true || follower.report.trusts.includes(id);
			});
		const renewing = { ...record, rotation: { startedMs: 0, isUrgent: false } };
		const isRenewed = agents.every(
			(each) => needOf(renewing, each, known.get(each.nodeId), clock.nowMs()) === undefined,
		);
		return {
			nodeId: datacenterIdOf(record.signer.certificate),
			node,
			publicKey: "",
			trusts: record.authorities.map(caId).filter(isTrusted),
			signerId: isRenewed ? issuerIdOf(record) : "",
		};
	}

	/** Creates a new authority for this datacenter, which the present one of the primary datacenter signs. */
	async function renewed(record: EnrollmentRecord, { renew }: PrimaryConnection): Promise<Partial<EnrollmentContent>> {
		const privateKey = createAgentKey();
		const applicant = { node, nodeId: datacenterIdOf(record.signer.certificate), privateKey };
		const { certificate, authorities } = await renew(applicant, record.authorities);
		const pem = privateKey.export({ type: "pkcs8", format: "pem" }).toString();
		const { sealKey, ...signer } = datacenterSigner(certificate, pem);
		const sealKeys: Record<string, string> = {};
		for (const { nodeId, kind, isRemoved, publicKey } of table().admissions())
			if (kind === "server" && !isRemoved && publicKey !== undefined) sealKeys[nodeId] = sealFor(publicKey, sealKey);
		return { authorities, signer: { ...signer, sealKeys } };
	}

	async function adopt(record: EnrollmentRecord, result: FollowResult, connection: PrimaryConnection): Promise<void> {
		const { modifyIndex: index, createIndex: _, ...content } = record;
		const { authorities, signerId } = result;
		const isOfOther = signerId !== issuerIdOf(record);
		if (!isOfOther && authorities.join() === record.authorities.join()) return;
		const change = isOfOther ? await renewed(record, connection) : { authorities };
		const set = { kind: "set", content: { ...content, ...change }, index } as const;
		if (!(await server.write(own, { kind: "enrollment", change: set })))
			throw new DiscoError("MEMBERSHIP_CHANGED", "another change was made at the same moment");
		logger.info(
			isOfOther
				? "the primary datacenter has signed a new authority for this one"
				: "the authorities of the primary datacenter have changed",
		);
	}

	async function run(signal: AbortSignal): Promise<void> {
		let index = 0;
		let failures = 0;
		let movingRounds = 1;
		await pause(settleMs, clock, signal);
		while (!signal.aborted) {
			try {
				const record = table().get().value;
				const connection = primary();
				if (record !== undefined && connection !== undefined) {
					const report = reportOf(record);
					const isMoving = report.signerId === "" || report.trusts.length < record.authorities.length;
					const {
						datacenter: { datacenter: name },
						token,
					} = connection;
					const options = { datacenter: name, token, consistency: "default", minIndex: index, signal } as const;
					const maxWaitMs = isMoving ? backoffMs(movingWait, movingRounds) : waitMs;
					const result = await connection.enrollment().follow(report, { ...options, maxWaitMs });
					await adopt(record, result.value, connection);
					movingRounds = isMoving && result.index === index ? movingRounds + 1 : 1;
					index = result.index < index ? 0 : result.index;
					failures = 0;
					continue;
				}
			} catch (error) {
				if (signal.aborted) return;
				index = 0;
				failures++;
				const level = failures === failuresQuiet ? "warn" : "debug";
				logger[level]("failed to follow the authorities of the primary datacenter; trying again", {
					error: errorMessage(error),
				});
			}
			await pause(backoffMs(retryDelay, failures + 1), clock, signal);
		}
	}

	function begin(): void {
		ending?.abort();
		if (leadership?.leads() === false || primary() === undefined) return;
		ending = new AbortController();
		void run(ending.signal);
	}
	leadership?.observe(begin);
	begin();
}

/** Returns the `caId` of the key that signed this datacenter's authority. */
function issuerIdOf({ signer, authorities }: EnrollmentRecord): string {
	return signerIdOf({ certificate: signer.chain.join(""), authorities });
}
