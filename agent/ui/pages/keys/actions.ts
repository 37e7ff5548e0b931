import { describeError } from "../../api/request.ts";
import { notify } from "../../components/notices.tsx";
import * as actions from "./editor/editor-actions.tsx";

/** Returns an event handler that runs one of the key actions and reports any error. */
export function withActions(run: (all: typeof actions) => unknown): () => void {
	return () => {
		Promise.resolve(actions)
			.then(run)
			.catch((error: unknown) => {
				notify(`The action failed: ${describeError(error)}`);
			});
	};
}
