//! The route of one operation: its middleware and its handler in a single pass.
//!
//! Owns: the order of the steps, and the facts about an operation that are computed once at startup.
//! Must not know: what a step checks, or what a handler does.
//! Invariants: a request passes through no tower layer, because axum clones and boxes each layer's inner service for every request.

use super::authority::Authority;
use super::{edge, limited, next_link};
use crate::GatewayState;
use crate::routes::cluster::health::check_not_demoted;
use crate::routes::guest_access::GuestAccess;
use crate::routes::operation::{Access, Operation};
use crate::routing::{Responding, Route};
use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use axum::routing::MethodRouter;
use futures_util::future::Either;
use messenger_admission::rates::Class;
use messenger_erased::boxed;
use std::sync::Arc;

/// An operation, prepared for serving.
pub(crate) struct Endpoint {
    pub(super) operation: &'static Operation,
    pub(super) authority: Authority,
    pub(super) refuses_guests: bool,
    pub(super) queueing: limited::Queueing,
    is_paged: bool,
    route: Route<GatewayState>,
}

impl Endpoint {
    pub(crate) fn new(operation: &'static Operation) -> Self {
        Self {
            operation,
            authority: Authority::of_route(operation),
            refuses_guests: operation.guest_access() == GuestAccess::Refused,
            queueing: limited::Queueing::of(operation),
            is_paged: operation.is_paged(),
            route: (operation.handler)(operation.verb.filter()),
        }
    }

    /// The complete route, including the edge.
    pub(crate) fn with_edge(self) -> MethodRouter<GatewayState> {
        let (filter, endpoint) = (self.route.filter(), Arc::new(self));
        let respond = move |request, state: GatewayState| {
            let endpoint = Arc::clone(&endpoint);
            edge::around(state.clone(), request, move |request| endpoint.run(state, request))
        };
        Route::new(filter, respond).into()
    }

    /// The route without the edge, for a protocol that needs a layer between the two.
    pub(crate) fn without_edge(self) -> MethodRouter<GatewayState> {
        let (filter, endpoint) = (self.route.filter(), Arc::new(self));
        Route::new(filter, move |request, state| boxed(Arc::clone(&endpoint).run(state, request))).into()
    }

    /// Not an `async fn`, whose future would hold another copy of the request.
    fn run(self: Arc<Self>, state: GatewayState, request: Request) -> impl Future<Output = Response> + Send + 'static {
        match self.operation.access {
            Access::Open => Either::Left(self.handle(&state, request)),
            Access::Anyone => Either::Left(boxed(async move { limited::limit_address(&state, &self, request).await })),
            Access::Read | Access::Write | Access::Later => Either::Right(limited::limit(state, self, request)),
        }
    }

    /// Calls the handler of a request that has been admitted.
    pub(super) fn handle(&self, state: &GatewayState, request: Request) -> Responding {
        if self.operation.limit == Class::Sends
            && let Err(error) = check_not_demoted(state.router())
        {
            return boxed(std::future::ready(error.into_response()));
        }
        let uri = self.is_paged.then(|| request.uri().clone());
        let responding = self.route.call(request, state.clone());
        match uri {
            Some(uri) => boxed(async move { next_link::with_link(&uri, responding.await).await }),
            None => responding,
        }
    }
}
