import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { loginChoice, readToken } from "../api/login.ts";
import { describeError, isDenial } from "../api/request.ts";
import { isAnonymous, logIn } from "../api/token.ts";
import { Command } from "../components/copy.tsx";
import { Icon, Logo } from "../components/icon.tsx";
import { Heading } from "../components/page.tsx";
import { currentPage } from "../router.ts";

/** Asks for a token and explains where to get one. */
export function LoginPage() {
	const skipLogin = () => {
		loginChoice.value = "skipped";
	};

	return (
		<main class="login">
			<header>
				<Logo />
				<Heading text="Log in to disco" tab="Log in" />
				<p class="quiet">You need a token to see the state of {currentPage.value.datacenter}.</p>
			</header>
			<div class="box">
				<TokenForm />
				<section>
					<h2>Where do I get a token?</h2>
					<p>On the machine that created the cluster, this command opens the page and logs you in.</p>
					<Command text="disco ui" />
					<p>
						You can also paste the management token that <code>disco cluster init</code> printed, or ask an operator for
						one.
					</p>
				</section>
			</div>
			<footer>
				<p>Your browser sends the token only to this agent.</p>
				<button type="button" class="plain small" onClick={skipLogin}>
					{isAnonymous() ? "Continue without a token" : "Keep the current token"}
				</button>
			</footer>
		</main>
	);
}

/**
 * The form for entering a token. It verifies the token before storing it, and sends it only as a header, never in a
 * URL.
 */
function TokenForm() {
	const tokenInput = useRef<HTMLInputElement>(null);
	const rememberCheckbox = useRef<HTMLInputElement>(null);
	const isShown = useSignal(false);
	const failure = useSignal("");
	useEffect(() => tokenInput.current?.focus(), []);

	const submit = async (event: Event) => {
		event.preventDefault();
		const typed = tokenInput.current?.value.trim() ?? "";
		try {
			await readToken(typed);
			logIn(typed, rememberCheckbox.current?.checked === true);
			loginChoice.value = undefined;
		} catch (error) {
			// Every valid token may read its own details, so a denial means that the token is unknown or was deleted.
			failure.value = isDenial(error) ? "This token was not found. It may have expired." : describeError(error);
		}
	};

	const toggleShown = () => {
		isShown.value = !isShown.value;
	};

	return (
		<form onSubmit={(event) => void submit(event)}>
			<label for="token">
				<b>Token</b>
			</label>
			<div class="field">
				<Icon name="kv" />
				<input
					ref={tokenInput}
					id="token"
					{...(isShown.value ? {} : ({ type: "password" } as const))}
					autocomplete="off"
					required
				/>
				<button
					type="button"
					class="plain square"
					aria-label="Show the token"
					aria-pressed={isShown.value}
					onClick={toggleShown}
				>
					<Icon name="eye" />
				</button>
			</div>
			{failure.value !== "" && (
				<p class="notice critical" role="alert">
					{failure.value}
				</p>
			)}
			<label class="choice">
				<input ref={rememberCheckbox} type="checkbox" />
				Stay logged in after this tab is closed
			</label>
			<button type="submit" class="primary">
				Log in
			</button>
		</form>
	);
}
