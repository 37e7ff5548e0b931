/** Keeps track of the images that `disco rollback` has taken out of service, so that no deployment brings them back. */
import { toFields, toStrings } from "../../lib/json/record-fields.ts";
import { parseObject } from "../../protocol/catalog/deployments.ts";
import type { ReleasedImage, ReleasedImages } from "./releases.ts";

/** A machine keeps three releases, so no series of rollbacks comes near this. */
const idsMax = 10;

interface Withdrawal {
	/** The image that the rollback has restored. The record counts only while the service has no other. */
	readonly Kept: ReleasedImage;
	readonly Ids: readonly string[];
}

/** Keyed by `SERVICE@NODE`. */
export type Withdrawals = Readonly<Record<string, Withdrawal>>;

/** Reads the withdrawals from the text of the release history. */
export function parseWithdrawals(text: string): Withdrawals {
	const entries = Object.entries(toFields(parseObject(text)["Withdrawn"])).flatMap(([key, withdrawal]) => {
		const { Kept, Ids } = toFields(withdrawal);
		const { Name, Id } = toFields(Kept);
		return typeof Name === "string" && typeof Id === "string"
			? [[key, { Kept: { Name, Id }, Ids: toStrings(Ids) }]]
			: [];
	});
	return Object.fromEntries(entries);
}

/** Returns the withdrawals after a rollback from the `current` images to the `restored` ones. */
export function addWithdrawals(earlier: Withdrawals, current: ReleasedImages, restored: ReleasedImages): Withdrawals {
	const valid = withoutEnded(earlier, current);
	const added = Object.entries(restored).flatMap(([key, Kept]) => {
		const id = current[key]?.Id ?? Kept.Id;
		const Ids = [id, ...(valid[key]?.Ids ?? [])].filter((each) => each !== Kept.Id).slice(0, idsMax);
		return Ids.length === 0 ? [] : [[key, { Kept, Ids }]];
	});
	return { ...valid, ...Object.fromEntries(added) };
}

/** Drops the records of the services that have got another image since. */
export function withoutEnded(withdrawals: Withdrawals, current: ReleasedImages): Withdrawals {
	const isValid = ([key, { Kept }]: [string, Withdrawal]) => (current[key] ?? Kept).Id === Kept.Id;
	return Object.fromEntries(Object.entries(withdrawals).filter(isValid));
}
