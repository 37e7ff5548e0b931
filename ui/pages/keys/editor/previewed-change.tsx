import { type BulkOptions, type BulkResult, undoChange } from "../../../api/keys.ts";
import { isUnanswered, StatusError } from "../../../api/request.ts";
import { type Action, confirmAction } from "../../../components/action.tsx";
import { notify } from "../../../components/notices.tsx";
import { listNames, pluralize, showBlanks } from "../../../words.ts";
import { refreshTree } from "../tree.tsx";
import { Author } from "./author.tsx";

/** Maximum number of names that a dialog lists. */
export const listedNamesMax = 5;
/** If a change deletes more keys than this, the user must type `typed` to confirm. */
const keysWithoutTypingMax = 100;

const undoObstacles = {
	size: "the keys are too many or too large to restore in one change",
	history: "kv_history does not keep the earlier values of these keys",
};

/** A copy, move, import or deletion. */
interface Change extends Omit<Action, "run"> {
	readonly send: (options: BulkOptions) => Promise<BulkResult>;
	readonly onDone?: () => void;
	readonly onUndone?: () => void;
}

/**
 * Shows what a change would do, and makes it once the user confirms. The servers refuse it if one of its keys has
 * changed since the preview. The dialog then shows a new preview.
 */
export async function previewChange(change: Change, isRepeated = false): Promise<void> {
	const { title, verb, typed, effect, send } = change;
	const preview = await send({ dry: true, overwrite: true });
	const { ID: id, UndoObstacle: obstacle } = preview.Preview ?? {};

	let isInDoubt = false;
	const run = async () => {
		try {
			const result = await send({ overwrite: preview.Changed.length > 0, preview: id });
			change.onDone?.();
			reportChange(result, obstacle === undefined, change);
		} catch (error) {
			if (isInDoubt && !isUnanswered(error))
				throw new Error(
					"The keys have changed, probably by the attempt that got no response. Close this dialog to see them.",
				);
			isInDoubt ||= isUnanswered(error);
			if (!(error instanceof StatusError) || error.status !== 412) throw error;
			await previewChange(change, /* isRepeated */ true);
		}
	};

	confirmAction({
		title,
		verb,
		typed: preview.Deleted.length > keysWithoutTypingMax ? typed : undefined,
		effect: (
			<>
				{isRepeated && (
					<p class="notice" role="alert">
						The keys have changed since the last preview. Review this new one.
					</p>
				)}
				<ul>{listEffects(preview)}</ul>
				{listWarnings(preview).map((warning) => (
					<p key={warning} class="notice critical">
						{warning}
					</p>
				))}
				{effect}
				<Author />
			</>
		),
		run,
	});
}

function listEffects({ New: created, Changed: changed, Equal: equal, Deleted: deleted }: BulkResult) {
	const effects = [
		["Creates", created],
		["Overwrites", changed],
		["Deletes", deleted],
		["Does not change", equal],
	] as const;

	const items = effects
		.filter(([, names]) => names.length > 0)
		.map(([verb, names]) => (
			<li key={verb}>
				{verb} {pluralize(names.length, "key")}
				<span class="quiet">
					{" "}
					{names.slice(0, listedNamesMax).map(showBlanks).join(", ")}
					{names.length > listedNamesMax && " …"}
				</span>
			</li>
		));
	return items.length > 0 ? items : <li>Changes nothing, because there are no keys.</li>;
}

/** Describes what a change leaves behind, and what Undo cannot bring back. */
function listWarnings({ Preview: preview, isPartial }: BulkResult): readonly string[] {
	const { Locked: locked = [], UndoObstacle: obstacle } = preview ?? {};
	const warnings = [
		preview === undefined && "The servers run an older disco. They do not check this preview, and Undo may fail.",
		obstacle !== undefined &&
			`This cannot be undone, because ${undoObstacles[obstacle]}. “Export” saves them in a file that “disco kv import” loads.`,
		locked.length > 0 && `Ends the lock on ${listNames(locked)}. The holder is not asked, and Undo does not return it.`,
		isPartial && "Keys that this token cannot read are left out, and stay where they are.",
	];
	return warnings.filter((warning) => warning !== false);
}

/** Shows a notice that counts the keys that a change has affected. */
function reportChange(result: BulkResult, canUndo: boolean, { onUndone }: Change): void {
	refreshTree();

	const outcomes = [
		["created", result.New],
		["overwritten", result.Changed],
		["deleted", result.Deleted],
	] as const;
	const texts = outcomes
		.filter(([, names]) => names.length > 0)
		.map(([verb, names]) => `${pluralize(names.length, "key")} ${verb}`);

	const undo = async () => {
		await undoChange(result.Index);
		refreshTree();
		onUndone?.();
	};
	// The index is 0 if nothing was written.
	notify(`${texts.join(", ") || "Nothing changed"}.`, canUndo && result.Index !== 0 ? undo : undefined);
}
