//! `messenger login` and `messenger logout`: an account of the cluster's, for the terminal.
//!
//! Owns: signing in and out, and asking for a password.
//! Must not know: where a sign-in is kept, or what it is used for.
//! Invariants: no password is an argument, shown or kept.

pub(crate) mod browser;
pub(crate) mod sign_ins;

use super::{CliError, DataArgs, ServerArgs};
use crate::cli::login::browser::{Landing, Returned};
use crate::cli::login::sign_ins::{device_token, forget, keep, keep_device_token, resume};
use clap::Args;
use http::Method;
use messenger_base::config::is_provider_id;
use messenger_client::accounts::{Accounts, Credentials, ProviderCode, Registration, SignedIn, User};
use messenger_client::{Call, ClientError, Rest, RestConfig, TokenSource};
use messenger_proto::ids::DeviceId;
use nix::sys::termios::{LocalFlags, SetArg, tcgetattr, tcsetattr};
use serde_json::json;
use std::io::IsTerminal;
use std::path::Path;

/// How often a user at a terminal is asked for a two-factor code.
const CODE_ATTEMPTS: u32 = 3;

const LOGIN_EXAMPLES: &str = "\
Examples:
  messenger login ann --register
  messenger login ann
  messenger login ann --code 7K3D-0QXA-9MZT    # sets a new password first
  messenger login ann --verify 7K3D-0QXA-9MZT  # verifies your email address
  messenger login --provider google            # in a browser
  messenger login ann --server https://chat.example < password-file
  messenger chat --as ann --with ben

Prompts for the password and any two-factor code, or reads them from standard input, one per line.
The session is stored in DATA/logins.";

const LOGOUT_EXAMPLES: &str = "\
Examples:
  messenger logout ann";

/// Sign in to an account, or register one
#[derive(Debug, Args)]
#[command(after_help = LOGIN_EXAMPLES)]
pub struct LoginArgs {
    /// Username or email address
    #[arg(required_unless_present = "provider")]
    account: Option<String>,
    /// Sign in through a browser with one of the cluster's identity providers
    #[arg(long, value_name = "ID", value_parser = provider_id, conflicts_with_all = ["account", "register", "code"])]
    provider: Option<String>,
    /// Register a new account
    #[arg(long, conflicts_with = "code")]
    register: bool,
    /// Invitation from `messenger user invite`, if the cluster requires one
    #[arg(long, conflicts_with = "code")]
    invitation: Option<String>,
    /// Email address. It receives password reset codes after you verify it with --verify
    #[arg(long, requires = "register")]
    email: Option<String>,
    /// Display name
    #[arg(long, requires = "register")]
    name: Option<String>,
    /// Set a new password with a code received by email or from an operator
    #[arg(long)]
    code: Option<String>,
    /// Verify your email address with the code that was mailed to it
    #[arg(long, value_name = "CODE", conflicts_with_all = ["register", "provider", "code"])]
    verify: Option<String>,
    /// Device name
    #[arg(long, default_value = "terminal")]
    device: DeviceId,
    #[command(flatten)]
    server: ServerArgs,
    #[command(flatten)]
    data: DataArgs,
}

/// Sign out and delete this device
#[derive(Debug, Args)]
#[command(after_help = LOGOUT_EXAMPLES)]
pub struct LogoutArgs {
    /// Username
    account: String,
    #[command(flatten)]
    server: ServerArgs,
    #[command(flatten)]
    data: DataArgs,
}

fn provider_id(typed: &str) -> Result<String, &'static str> {
    if is_provider_id(typed) {
        Ok(typed.to_owned())
    } else {
        Err("a provider id must be 1 to 32 characters of a-z 0-9 - _")
    }
}

/// Asks without showing what is typed, or reads the first line of what is piped in.
fn ask_password(what: &str) -> Result<String, CliError> {
    let input = std::io::stdin();
    let hidden = if input.is_terminal() {
        eprint!("{what}: ");
        let shown = tcgetattr(&input).map_err(|error| CliError::Failed(error.to_string()))?;
        let mut hidden = shown.clone();
        hidden.local_flags.remove(LocalFlags::ECHO);
        tcsetattr(&input, SetArg::TCSANOW, &hidden).map_err(|error| CliError::Failed(error.to_string()))?;
        Some(shown)
    } else {
        None
    };
    let mut line = String::new();
    let read = input.read_line(&mut line);
    if let Some(shown) = hidden {
        let _ = tcsetattr(&input, SetArg::TCSANOW, &shown);
        eprintln!();
    }
    read?;
    match line.trim_end_matches(['\r', '\n']) {
        "" => Err(CliError::Usage("no password was given".into())),
        password => Ok(password.to_owned()),
    }
}

/// A password that is chosen: at a terminal twice, as nobody sees what was typed.
fn choose_password() -> Result<String, CliError> {
    let password = ask_password("new password (8 characters or more)")?;
    if std::io::stdin().is_terminal() && ask_password("repeat the password")? != password {
        return Err(CliError::Usage("the passwords do not match".into()));
    }
    Ok(password)
}

/// Signs in.
///
/// # Errors
/// [`CliError`].
pub async fn run(args: LoginArgs) -> Result<(), CliError> {
    let servers = args.server.servers(&args.data)?;
    let accounts = Accounts::new(servers.clone());
    let device_id = Some(args.device.to_string());
    if let Some(provider) = &args.provider {
        let signed_in = in_browser(&accounts, provider, args.invitation, device_id).await?;
        let account = signed_in.user.username.clone().unwrap_or_else(|| signed_in.user.user_id.clone());
        return welcome(&args.data.data, &account, signed_in);
    }
    if args.invitation.is_some() && !args.register {
        return Err(CliError::Usage("--invitation requires --register or --provider".into()));
    }
    let account = args.account.unwrap_or_default();
    let (username, password) = (
        account.clone(),
        if args.register || args.code.is_some() { choose_password()? } else { ask_password("password")? },
    );
    if let Some(code) = &args.code {
        let body = json!({ "username": username, "code": code, "new_password": password });
        let rest = Rest::new(RestConfig::new(servers.clone(), TokenSource::fixed("")));
        rest.call(Call::new(Method::POST, "/v1/auth/password/reset").body(body.to_string())).await?;
    }
    let needs_verification = args.email.is_some();
    let signed_in = if args.register {
        let LoginArgs { invitation, email, name: display_name, .. } = args;
        let new = Registration { username, password, email, invitation, display_name, device_id };
        second_step(&accounts, accounts.register(&new).await).await?
    } else {
        accounts.set_device_token(device_token(&args.data.data, &account));
        second_step(&accounts, accounts.login(&Credentials { username, password, device_id }).await).await?
    };
    let token = TokenSource::fixed(&signed_in.access_token);
    welcome(&args.data.data, &account, signed_in)?;
    if let Some(token) = accounts.device_token() {
        keep_device_token(&args.data.data, &account, &token)?;
    }
    if let Some(code) = args.verify {
        let call = Call::new(Method::POST, "/v1/auth/email/verify").body(json!({ "code": code }).to_string());
        Rest::new(RestConfig::new(servers, token)).call(call).await?;
        outln!("your email address is verified");
    } else if needs_verification {
        outln!("To receive password reset codes, verify your email address: messenger login {account} --verify CODE");
    }
    Ok(())
}

/// Asks for a code if the sign-in needs a second factor. A terminal cannot use passkeys.
async fn second_step(accounts: &Accounts, first: Result<SignedIn, ClientError>) -> Result<SignedIn, CliError> {
    let Some(challenge) = accounts.take_challenge().filter(|_| first.is_err()) else { return Ok(first?) };
    let prompt = if let Some(totp) = &challenge.totp {
        outln!(
            "This account must use two-factor sign-in. Add this key to an authenticator app:\n\n{}\n{}\n",
            totp.secret,
            totp.uri
        );
        "code from your authenticator app"
    } else if challenge.methods.iter().any(|method| method == "totp") {
        "code from your authenticator app, or a recovery code"
    } else {
        "recovery code (passkeys work only in a browser)"
    };
    let input = std::io::stdin();
    let mut attempts_left = if input.is_terminal() { CODE_ATTEMPTS } else { 1 };
    loop {
        if input.is_terminal() {
            eprint!("{prompt}: ");
        }
        let mut code = String::new();
        input.read_line(&mut code)?;
        if code.trim().is_empty() {
            return Err(CliError::Usage(format!("this account requires a {prompt}")));
        }
        attempts_left -= 1;
        match accounts.complete_sign_in(&challenge, code.trim()).await {
            Ok((signed_in, recovery_codes)) => {
                if !recovery_codes.is_empty() {
                    outln!("Store these recovery codes safely. Each works once:\n\n{}\n", recovery_codes.join("\n"));
                }
                return Ok(signed_in);
            }
            Err(error) if error.code() == "invalid_code" && attempts_left > 0 => eprintln!("The code is incorrect."),
            Err(error) => return Err(error.into()),
        }
    }
}

/// Has somebody sign in at a provider.
async fn in_browser(
    accounts: &Accounts,
    provider: &str,
    invitation: Option<String>,
    device_id: Option<String>,
) -> Result<SignedIn, CliError> {
    let landing = Landing::open().await?;
    let (started, issuer) = accounts.start_with_issuer(provider, &landing.uri()?).await?;
    outln!("To sign in, open this URL in a browser on this machine:\n\n{}\n", started.authorization_url);
    match landing.returned().await? {
        Returned::Code { iss, .. } if !issuer.matches(iss.as_deref()) => {
            Err(CliError::Refused("the redirect did not come from this provider: iss is wrong or missing".into()))
        }
        Returned::Code { code, state, .. } => {
            let code = ProviderCode { code, state, session: started.session, invitation, device_id };
            second_step(accounts, accounts.login_by(provider, &code).await).await
        }
        Returned::Refused(error) => Err(CliError::Refused(format!("the provider rejected the sign-in: {error}"))),
    }
}

fn welcome(data: &Path, account: &str, signed_in: SignedIn) -> Result<(), CliError> {
    keep(data, account, &signed_in)?;
    let User { user_id, username, .. } = signed_in.user;
    let username = username.unwrap_or_else(|| account.to_owned());
    outln!("signed in as {username} (user id {user_id}). To chat, run: messenger chat --as {username} --with USER");
    Ok(())
}

/// Signs out.
///
/// # Errors
/// [`CliError`].
pub async fn logout(args: LogoutArgs) -> Result<(), CliError> {
    let servers = args.server.servers(&args.data)?;
    match resume(&args.data.data, &args.account, servers.clone()).await {
        Ok(Some(resumed)) => {
            let rest = Rest::new(RestConfig::new(servers, resumed.session.token()));
            rest.call(Call::new(Method::POST, "/v1/auth/logout")).await?;
        }
        Ok(None) => return Err(CliError::Usage(format!("{} is not signed in on this machine", args.account))),
        // It was ended elsewhere, and what is kept of it is good for nothing.
        Err(CliError::Token(_)) => {}
        Err(error) => return Err(error),
    }
    forget(&args.data.data, &args.account)?;
    Ok(())
}
