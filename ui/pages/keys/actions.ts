import { describeError } from "../../api/request.ts";
import { notify } from "../../components/notices.tsx";
import * as actions from "./editor/editor-actions.tsx";

/**
 * Returns an event handler that calls `run` with the module of key actions, and shows a notice if it fails. The call is
 * made in a promise chain, so that thrown errors and rejections are handled alike.
 */
export function withActions(run: (all: typeof actions) => unknown): () => void {
	return () => {
		Promise.resolve(actions)
			.then(run)
			.catch((error: unknown) => {
				notify(`The action failed: ${describeError(error)}`);
			});
	};
}
