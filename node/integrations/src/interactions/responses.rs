//! Use cases of the bot that responds to an interaction or sends a private message.
//!
//! Owns: what a token permits, and the frames that reach the user.
//! Must not know: how the interaction was delivered.
//! Invariants: a token works only with its bot's credential, and only while the bot and the user are members of the thread. A
//! frame is dropped without an error if the user is offline or blocks the bot, so the response reveals neither. Private text passes
//! the send hook. In an archived channel, a bot can only delete.

use super::clicks::read_message;
use super::delivery::ACKNOWLEDGE_WITHIN;
use super::model::{Content, NewForm, Outcome, Sent};
use super::tokens::{Context, FormId, State, Token};
use super::{Interactions, expired, invalid, is_blocked, members, membership, view_names};
use bytes::Bytes;
use messenger_base::api::card::Card;
use messenger_base::api::interactions::{FormFrame, FormOp, PrivateMessageFrame, PrivateMessageOp};
use messenger_base::api::time::Rfc3339;
use messenger_base::auth::{Holder, Identity};
use messenger_proto::bot_commands::Invocation;
use messenger_proto::command::DeleteMessage;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{ConnectionId, DeviceId, MessageId, Millis, ThreadId, UserId};
use messenger_proto::inbox::ThreadState;
use messenger_proto::limits::CIPHERTEXT_MAX;
use messenger_proto::model::{ContentType, Thread};
use messenger_proto::send_check::SendCheckQuery;
use messenger_service::actor::{Actor, idempotency};
use messenger_service::channels::check_open;
use messenger_service::messages::send_hook::Proposed;
use messenger_service::messages::{self, Sealed, bot_commands};
use messenger_service::threads::thread_limits::{self, Window};
use std::time::Duration;
use tokio::time::Instant;

/// How long the node that waits for an acknowledgement may take to accept it.
const FORWARD_WITHIN: Duration = Duration::from_secs(1);

impl Content {
    /// Fills in the fallback text, and checks the size.
    fn checked(self) -> Result<Self, Refusal> {
        let content = match &self.card {
            Some(card) if self.content.is_empty() => card.fallback(),
            None if self.content.is_empty() => return Err(invalid("content", "is required unless card is given")),
            _ => self.content,
        };
        if content.len() > CIPHERTEXT_MAX {
            return Err(invalid("content", &format!("must be at most {CIPHERTEXT_MAX} bytes")));
        }
        Ok(Self { content, card: self.card })
    }
}

impl Interactions {
    /// Completes the user's request with an outcome. A late or repeated [`Outcome::Accepted`] has no effect.
    ///
    /// # Errors
    /// `interaction_expired`, also if another outcome is too late; `invalid_request` if it is not for a submission; `forbidden`
    /// if the caller may not show forms.
    pub async fn acknowledge(&self, bot: Actor<'_>, token: &str, outcome: Outcome) -> Result<(), Refusal> {
        let (token, is_plain) = (self.open_token(bot, token)?, outcome == Outcome::Accepted);
        if !is_plain && !token.is_submission {
            return Err(invalid("action", "requires the token of a form submission"));
        }
        if matches!(outcome, Outcome::Replace(_) | Outcome::Push(_)) {
            check_shows_forms(bot.identity)?;
        }
        if self.forward(&token, &outcome).await || is_plain { Ok(()) } else { Err(expired()) }
    }

    /// Replaces the content of the stored or private message that the user clicked.
    ///
    /// # Errors
    /// `interaction_expired`; `forbidden` if there is no such message of the bot; the refusal of the send hook or of the edit.
    pub async fn update_message(&self, bot: Actor<'_>, token: &str, content: Content) -> Result<(), Refusal> {
        self.update_with_source(bot, token, content, None).await
    }

    /// The same for a Slack app. A stored message keeps the JSON from which the content was converted.
    ///
    /// # Errors
    /// As [`Self::update_message`].
    pub async fn update_with_source(
        &self,
        bot: Actor<'_>,
        token: &str,
        content: Content,
        slack_source: Option<String>,
    ) -> Result<(), Refusal> {
        let token = self.open_token(bot, token)?;
        let content = content.checked()?;
        let context = self.begin(bot, token).await?.context;
        if context.private_id.is_some() {
            return self.push_private(bot, (context, None), PrivateMessageOp::Updated, Some(content)).await.map(drop);
        }
        let sealed = match &content.card {
            Some(card) => Sealed::with_card(Some(content.content), card),
            None => Sealed::text(content.content),
        };
        let (id, sealed) = (own_message(&context)?, Sealed { slack_source, ..sealed });
        messages::edit_within(bot, &self.0.hook, id, (sealed, None), window_of(bot)).await.map(drop).map_err(lost)
    }

    /// Deletes the stored or private message that the user clicked.
    ///
    /// # Errors
    /// As [`Self::update_message`].
    pub async fn delete_message(&self, bot: Actor<'_>, token: &str) -> Result<(), Refusal> {
        let token = self.open_token(bot, token)?;
        self.accept(bot, &token).await?;
        let context = token.context;
        if context.private_id.is_some() {
            return self.push_private(bot, (context, None), PrivateMessageOp::Deleted, None).await.map(drop);
        }
        let (id, cluster_limits) =
            (own_message(&context)?, window_of(bot).apply(thread_limits::for_command(bot).await?));
        let op = DeleteMessage { id, actor: context.bot, moderates: false, cluster_limits };
        bot.do_once(op).await.map(drop).map_err(lost)
    }

    /// Sends a private message to the user who interacted.
    ///
    /// # Errors
    /// `interaction_expired`; the refusal of the send hook.
    pub async fn reply_privately(&self, bot: Actor<'_>, token: &str, content: Content) -> Result<Sent, Refusal> {
        let token = self.open_token(bot, token)?;
        let content = content.checked()?;
        let Token { context, device, .. } = self.begin(bot, token).await?;
        let context = Context { private_id: Some(new_private_id()), ..context };
        self.push_private(bot, (context, Some(device)), PrivateMessageOp::Created, Some(content)).await
    }

    /// Opens a form on the device on which the user interacted. After a click in a form, the new form covers that one.
    ///
    /// # Errors
    /// `interaction_expired`, also a minute after the interaction; `forbidden` if the caller may not show forms.
    pub async fn open_form(&self, bot: Actor<'_>, token: &str, form: NewForm) -> Result<Sent, Refusal> {
        let token = Some(self.open_token(bot, token)?).filter(|it| it.can_open_form(self.now())).ok_or_else(expired)?;
        check_shows_forms(bot.identity)?;
        let Token { context, device, id, is_from_form, is_submission, .. } = self.begin(bot, token).await?;
        let op = if is_from_form && !is_submission { FormOp::Push } else { FormOp::Open };
        let form_id = FormId { context, device, interaction: id };
        let sealed = self.seals()?.seal(&form_id, self.now());
        self.push_form(bot, (form_id, sealed), op, form).await
    }

    /// Replaces a form, if the user still has it open.
    ///
    /// # Errors
    /// `interaction_expired`; `forbidden` if the caller may not show forms.
    pub async fn update_form(&self, bot: Actor<'_>, form_id: &str, form: NewForm) -> Result<Sent, Refusal> {
        let opened = self.seals()?.open::<FormId>(form_id, self.now());
        let opened = opened.filter(|it| it.context.bot == bot.identity.user).ok_or_else(expired)?;
        check_shows_forms(bot.identity)?;
        check_open(&check_members(bot, &opened.context).await?)?;
        self.push_form(bot, (opened, form_id.to_owned()), FormOp::Update, form).await
    }

    /// Sends a private message to a member of a readable thread in which the bot may post.
    ///
    /// # Errors
    /// `forbidden` without an API key; `invalid_request` if `user` is not a member; the refusal of the shard or of the send hook.
    pub async fn send_private(
        &self,
        bot: Actor<'_>,
        thread: ThreadId,
        user: &UserId,
        root: Option<MessageId>,
        content: Content,
    ) -> Result<Sent, Refusal> {
        self.seals()?;
        let (sender, device) = (bot.identity.user.clone(), bot.identity.device.clone());
        let check = bot
            .ask(SendCheckQuery {
                thread,
                sender: sender.clone(),
                device,
                sends: Vec::new(),
                audience: None,
                issued_at: None,
            })
            .await?;
        if let Some(refusal) = check.refusal {
            return Err(bot.conceal(refusal).await);
        }
        // Private messages leave no evidence for a report, so people cannot send them to each other.
        if !matches!(bot.identity.holder, Holder::Key { .. }) {
            return Err(Refusal::new(ErrorCode::Forbidden, "Sending a private message requires an API key."));
        }
        let content = content.checked()?;
        let seen = membership(bot, thread, user).await?;
        let seen = seen.ok_or_else(|| invalid("user_id", "must be a participant of the thread"))?;
        check_open(&seen)?;
        let id = new_private_id();
        if seen.settings.is_some_and(|settings| settings.state != ThreadState::Accepted) {
            return Ok(Sent { id, delivered: false });
        }
        let (user, private_id) = (user.clone(), Some(id));
        let context = Context { root, private_id, ..Context::new(sender, user, thread) };
        self.push_private(bot, (context, None), PrivateMessageOp::Created, Some(content)).await
    }

    /// Returns a token for a slash command that invokes the bot, and its expiry. Its time limits count from the message.
    ///
    /// # Errors
    /// `forbidden` if the message does not invoke the bot; `interaction_expired`; the shard's refusal.
    pub async fn token_for_command(
        &self,
        bot: Actor<'_>,
        (thread, id): (ThreadId, MessageId),
    ) -> Result<(String, Millis), Refusal> {
        let seals = self.seals()?;
        let message = read_message(bot, thread, id).await?;
        let not_invoked = || Refusal::new(ErrorCode::Forbidden, "The message is not one of your slash commands.");
        let is_typed = message.edited_at.is_none() && message.incoming_webhook().is_none() && !message.is_system();
        let invocation = message.content().filter(|_| is_typed).and_then(Invocation::parse).ok_or_else(not_invoked)?;
        // The command is resolved as it was for its sender, so a member who registers another bot's command gets no token.
        let sender = Identity { user: message.sender.clone(), ..bot.identity.clone() };
        let as_sender = Actor::internal(&sender, bot.router, bot.deadline);
        let offered = bot_commands::offered(as_sender, thread, Some(invocation.name.clone())).await.map_err(lost)?;
        if bot_commands::resolve(&offered, &invocation).ok().flatten().as_ref() != Some(&bot.identity.user) {
            return Err(not_invoked());
        }
        let token = Token::of_command(&bot.identity.user, &message, id.created_at());
        if token.expires_at() <= self.now() {
            return Err(expired());
        }
        Ok((seals.seal(&token, token.issued_at), token.expires_at()))
    }

    fn open_token(&self, bot: Actor<'_>, token: &str) -> Result<Token, Refusal> {
        let token = self.seals()?.open::<Token>(token, self.now());
        token.filter(|token| token.context.bot == bot.identity.user).ok_or_else(expired)
    }

    /// Begins a response that displays something.
    async fn begin(&self, bot: Actor<'_>, token: Token) -> Result<Token, Refusal> {
        check_open(&self.accept(bot, &token).await?)?;
        Ok(token)
    }

    /// Acknowledges a click, but not a submission, whose outcome the bot may not have decided yet. Returns the thread.
    async fn accept(&self, bot: Actor<'_>, token: &Token) -> Result<Thread, Refusal> {
        if !token.is_submission {
            self.forward(token, &Outcome::Accepted).await;
        }
        check_members(bot, &token.context).await
    }

    /// Passes an outcome to the node where the user's request waits. Returns whether it was still waiting.
    async fn forward(&self, token: &Token, outcome: &Outcome) -> bool {
        // The margin covers the difference between the nodes' clocks.
        let is_recent = Duration::from_millis(self.now().0.saturating_sub(token.issued_at.0)) < 2 * ACKNOWLEDGE_WITHIN;
        let (Some(node), Ok(body)) = (token.node.filter(|_| is_recent), serde_json::to_vec(outcome)) else {
            return false;
        };
        let deadline = Instant::now() + FORWARD_WITHIN;
        self.connections().call(&token.context.bot, (node, token.id), body.into(), deadline).await.is_ok()
    }

    async fn push_form(
        &self,
        bot: Actor<'_>,
        (FormId { context, device, interaction }, id): (FormId, String),
        op: FormOp,
        form: NewForm,
    ) -> Result<Sent, Refusal> {
        view_names::record(bot, (&context.bot, &context.user), &id, &form).await?;
        let form = self.seals()?.form_view(context.clone(), id.clone(), form, self.now())?;
        let frame = members(&FormFrame { op, form, interaction_id: &interaction.to_string() })?;
        Ok(Sent { id, delivered: self.push(bot, (&context.user, Some(&device)), frame).await? })
    }

    /// `context` names the private message, and `awaited` the device that expects it. A deletion has no content.
    async fn push_private(
        &self,
        bot: Actor<'_>,
        (context, awaited): (Context, Option<DeviceId>),
        op: PrivateMessageOp,
        content: Option<Content>,
    ) -> Result<Sent, Refusal> {
        let Content { content, card } = match content {
            Some(content) => self.review(bot, context.thread, content).await?,
            None => Content { content: String::new(), card: None },
        };
        let (id, seals, now) = (context.private_id.clone().unwrap_or_default(), self.seals()?, self.now());
        let state = card.as_ref().map(|card| State {
            context: context.clone(),
            form_id: None,
            definition: card.to_json(),
            content: content.clone(),
            callback_id: String::new(),
            metadata: String::new(),
            notify_on_cancel: false,
        });
        let frame = members(&PrivateMessageFrame {
            op,
            id: &id,
            thread_id: context.thread,
            sender_id: &context.bot,
            root_id: context.root,
            content: &content,
            card: card.as_ref(),
            state: state.map(|state| seals.seal(&state, now)),
            at: Rfc3339(now),
        })?;
        let delivered = !is_blocked(bot, &context.bot, &context.user).await?
            && self.connections().push_and_hold((context.user, awaited), frame, bot.deadline).await?;
        Ok(Sent { id, delivered })
    }

    pub(super) async fn push(
        &self,
        bot: Actor<'_>,
        to: (&UserId, Option<&DeviceId>),
        frame: Bytes,
    ) -> Result<bool, Refusal> {
        if is_blocked(bot, &bot.identity.user, to.0).await? {
            return Ok(false);
        }
        self.connections().push(to, frame, bot.deadline).await
    }

    /// Passes a private message through the send hook. As for a stored message, a replaced text drops the card.
    pub(super) async fn review(&self, bot: Actor<'_>, thread: ThreadId, content: Content) -> Result<Content, Refusal> {
        let card = content.card.as_ref().map(Card::to_json);
        let proposed = Proposed {
            id: idempotency::Origin::minted().id,
            thread,
            sender: &bot.identity.user,
            device: &bot.identity.device,
            is_incoming_webhook: false,
            content: &content.content,
            content_type: ContentType::Text,
            attachments: &[],
            reply_to: None,
            poll_options: &[],
            metadata: None,
            card: card.as_deref(),
            edit: None,
        };
        let replacement = self.0.hook.review(&proposed, bot.deadline).await?.content;
        Ok(replacement.map_or(content, |content| Content { content, card: None }))
    }
}

fn new_private_id() -> String {
    ConnectionId(rand::random()).to_string()
}

/// A button can be clicked long after its message was sent, so a program's response is exempt from the cluster's time limits.
fn window_of(bot: Actor<'_>) -> Window {
    if matches!(bot.identity.holder, Holder::Key { .. }) { Window::Lifted } else { Window::Normal }
}

/// A form can imitate an app and leaves no evidence for a report, so it requires a credential that an operator issued.
fn check_shows_forms(identity: &Identity) -> Result<(), Refusal> {
    let is_program = match &identity.holder {
        Holder::Key { .. } | Holder::ActsBy(_) | Holder::Backend(_) => true,
        Holder::App(app) => app.user() == identity.user,
        Holder::Device => false,
    };
    let detail = "Only bots and apps can show a form. Use an API key, or an app's client_credentials token.";
    if is_program { Ok(()) } else { Err(Refusal::new(ErrorCode::Forbidden, detail)) }
}

fn own_message(context: &Context) -> Result<MessageId, Refusal> {
    let none = || Refusal::new(ErrorCode::Forbidden, "The interaction did not begin with a message of yours.");
    context.message.filter(|_| !context.is_command).ok_or_else(none)
}

/// Returns the thread, if the bot and the user are both members. After a shortcut, only the user must be one.
async fn check_members(bot: Actor<'_>, context: &Context) -> Result<Thread, Refusal> {
    let Context { thread, user, .. } = context;
    let (own, other) = tokio::try_join!(membership(bot, *thread, context.sponsor()), membership(bot, *thread, user))?;
    other.and(own).ok_or_else(expired)
}

/// Reports the loss of access to a thread or message as the end of the interaction.
fn lost(refusal: Refusal) -> Refusal {
    let is_lost = matches!(refusal.code, ErrorCode::NotFound | ErrorCode::NotAMember | ErrorCode::UserDeleted);
    if is_lost { expired() } else { refusal }
}
