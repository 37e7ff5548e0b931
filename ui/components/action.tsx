import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { describeFailedAction } from "../api/request.ts";
import { CloseButton, Dialog, showDialog } from "./dialog.tsx";
import { notify } from "./notices.tsx";
import { mayTakeLast, Remaining, useRemaining, type Withdrawal } from "./remaining.tsx";

/** An action that the user must confirm in a dialog. */
export interface Action {
	readonly title: string;
	/** Describes what will happen: "Takes web-3 out of service." */
	readonly effect: ComponentChildren;
	/** Set if the action takes instances out of service. It cannot be confirmed before the rest have been counted. */
	readonly withdrawal?: Withdrawal;
	/** The verb on the button, such as "Delete". */
	readonly verb: string;
	/** A text that the user must type to confirm a high-impact action. */
	readonly typed?: string | undefined;
	/** An input field to show, such as the reason for maintenance. */
	readonly field?: { readonly label: string; readonly initial?: string } | undefined;
	/**
	 * Performs the action. `text` is the content of `field`. If this fails, the dialog stays open and shows the error.
	 */
	readonly run: (text: string) => Promise<void>;
}

/** Matches the verbs whose button is red. */
const destructiveVerbPattern = /^(?:Delete|Deregister|Destroy|Remove|Forget|Force)/;

let dialogCount = 0;

/** Explains an action in a dialog, and runs it if the user confirms. */
export function confirmAction(action: Action): void {
	dialogCount += 1;
	showDialog(<ConfirmDialog key={dialogCount} action={action} />);
}

function ConfirmDialog({ action }: { readonly action: Action }) {
	const { title, effect, withdrawal, verb, field, run } = action;
	const { remaining, recount } = useRemaining(withdrawal);
	const isCounting = withdrawal !== undefined && remaining === undefined;
	const typed = action.typed ?? (mayTakeLast(remaining) ? withdrawal?.name : undefined);

	const form = useRef<HTMLFormElement>(null);
	const text = useSignal(field?.initial ?? "");
	const confirmation = useSignal("");
	const failure = useSignal("");
	const isRunning = useSignal(false);

	const submit = async (event: Event) => {
		event.preventDefault();
		const dialog = form.current?.closest("dialog");
		isRunning.value = true;
		failure.value = "";

		try {
			const needsName = withdrawal !== undefined && typed === undefined && mayTakeLast(await recount());
			if (needsName) throw new Error("Nothing was changed, because the remaining instances have just changed.");

			await run(text.value);
			dialog?.close();
		} catch (error) {
			failure.value = describeFailedAction(error);
			// If the user closed the dialog without waiting, show the error as a notice.
			if (!dialog?.open) notify(`${title}: ${failure.value}`);
		} finally {
			isRunning.value = false;
		}
	};

	return (
		<Dialog title={title}>
			<form ref={form} onSubmit={(event) => void submit(event)}>
				<div class="effect">
					{effect}
					{withdrawal && <Remaining result={remaining} />}
				</div>
				{field !== undefined && <TextField label={field.label} text={text} />}
				{typed !== undefined && <TextField label={`Type ${typed} to continue`} text={confirmation} />}
				{failure.value !== "" && (
					<p class="notice critical" role="alert">
						{failure.value}
					</p>
				)}
				<p class="actions">
					<button
						type="submit"
						class={destructiveVerbPattern.test(verb) ? "primary danger" : "primary"}
						disabled={isRunning.value || isCounting || (typed !== undefined && confirmation.value !== typed)}
					>
						{verb}
					</button>
					<CloseButton />
				</p>
			</form>
		</Dialog>
	);
}

interface TextFieldProps {
	readonly label: string;
	/** The signal that receives what the user types. */
	readonly text: { value: string };
}

/** A labelled text input. */
function TextField({ label, text }: TextFieldProps) {
	return (
		<label>
			{label}
			<input
				autocomplete="off"
				value={text.value}
				onInput={({ currentTarget }) => {
					text.value = currentTarget.value;
				}}
			/>
		</label>
	);
}
