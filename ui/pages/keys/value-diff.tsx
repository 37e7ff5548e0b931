import { Diff } from "../../components/diff.tsx";
import { displayText } from "./text.ts";

/** A key's value, or one of its revisions. */
interface Version {
	readonly bytes: Uint8Array;
	readonly isSecret?: boolean;
	readonly Secret?: true;
}

/** Shows the changed lines between two values, unless one of them is a secret. */
export function showDifference(before: Version | null | undefined, after: Version) {
	if ([before, after].some((each) => each?.isSecret || each?.Secret))
		return <p class="quiet">The values of a secret are not compared.</p>;
	return <Diff before={displayText(before?.bytes ?? new Uint8Array())} after={displayText(after.bytes)} />;
}
