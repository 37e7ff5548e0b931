import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { describeError } from "../api/request.ts";
import { CopyButton } from "./copy.tsx";
import { Icon } from "./icon.tsx";
import { notify } from "./notices.tsx";

/** A secret is hidden again after this time. */
const revealMs = 60_000;

interface SecretProps {
	/** The secret, or a function that fetches it on demand. */
	readonly text: string | (() => Promise<string>);
	/** The kind of secret, such as `gossip key`. */
	readonly name: string;
}

/** Shows a secret only on request, and only for a minute, so that it is not left on the screen by accident. */
export function Secret({ text, name }: SecretProps) {
	const revealedText = useSignal("");
	const hide = () => {
		revealedText.value = "";
	};

	useEffect(() => {
		if (revealedText.value === "") return;
		const timer = setTimeout(hide, revealMs);
		return () => clearTimeout(timer);
	}, [revealedText.value]);

	const show = async () => {
		try {
			revealedText.value = typeof text === "string" ? text : await text();
		} catch (error) {
			notify(`Failed to read the ${name}: ${describeError(error)}`);
		}
	};

	if (revealedText.value === "") {
		return (
			<button type="button" class="small" onClick={() => void show()}>
				<Icon name="eye" />
				Show the {name}
			</button>
		);
	}

	return (
		<>
			<code>{revealedText.value}</code> <CopyButton text={revealedText.value} label={`Copy the ${name}`} />{" "}
			<button type="button" class="small" onClick={hide}>
				Hide
			</button>
		</>
	);
}

/** A placeholder for a hidden value. */
export function Masked() {
	return (
		<span class="masked" role="img" aria-label="hidden value">
			••••••••
		</span>
	);
}

interface RevealButtonProps {
	readonly isShown: boolean;
	/** `what` and `of` form the label for screen readers, such as "Show value of app/port". */
	readonly what: string;
	readonly of: string;
	readonly onClick: () => void;
}

export function RevealButton({ isShown, what, of, onClick }: RevealButtonProps) {
	const verb = isShown ? "Hide" : "Show";
	return (
		<button type="button" class="plain small" aria-label={`${verb} ${what} of ${of}`} onClick={onClick}>
			<Icon name="eye" />
			<span>
				{verb} {!isShown && <span class="wide">{what}</span>}
			</span>
		</button>
	);
}
