//! Replacements for the functions of `axum::routing` that erase the handler's type.
//!
//! Owns: compiling axum's service stack once per type of state, instead of once per handler.
//! Must not know: any route.

use axum::extract::Request;
use axum::handler::Handler;
use axum::response::Response;
use axum::routing::{MethodFilter, MethodRouter};
use messenger_erased::BoxFuture;
use std::sync::Arc;

/// The future of a handler.
pub(crate) type Responding = BoxFuture<'static, Response>;

/// The requirements of axum for a router's state.
pub trait RouterState: Clone + Send + Sync + 'static {}

impl<S: Clone + Send + Sync + 'static> RouterState for S {}

#[derive(Clone)]
struct Erased<S>(Arc<dyn Fn(Request, S) -> Responding + Send + Sync>);

impl<S: RouterState> Handler<(), S> for Erased<S> {
    type Future = Responding;

    fn call(self, request: Request, state: S) -> Responding {
        (self.0)(request, state)
    }
}

/// A handler and the methods that it serves.
pub(crate) struct Route<S> {
    filter: MethodFilter,
    handler: Erased<S>,
}

impl<S> Route<S> {
    pub(crate) fn new(
        filter: MethodFilter,
        handler: impl Fn(Request, S) -> Responding + Send + Sync + 'static,
    ) -> Self {
        Self { filter, handler: Erased(Arc::new(handler)) }
    }

    pub(crate) fn filter(&self) -> MethodFilter {
        self.filter
    }

    pub(crate) fn call(&self, request: Request, state: S) -> Responding {
        (self.handler.0)(request, state)
    }
}

impl<S: RouterState> From<Route<S>> for MethodRouter<S> {
    fn from(route: Route<S>) -> Self {
        axum::routing::on(route.filter, route.handler)
    }
}

/// Routes the requests that match a filter to a handler.
pub(crate) fn on<T, S: RouterState>(
    filter: MethodFilter,
    handler: impl Handler<T, S, Future = Responding>,
) -> Route<S> {
    Route::new(filter, move |request, state| handler.clone().call(request, state))
}

/// Routes `GET` requests to a handler.
pub fn get<T, S: RouterState>(handler: impl Handler<T, S, Future = Responding>) -> MethodRouter<S> {
    on(MethodFilter::GET, handler).into()
}

/// Routes `POST` requests to a handler.
pub fn post<T, S: RouterState>(handler: impl Handler<T, S, Future = Responding>) -> MethodRouter<S> {
    on(MethodFilter::POST, handler).into()
}

/// Routes `PUT` requests to a handler.
pub fn put<T, S: RouterState>(handler: impl Handler<T, S, Future = Responding>) -> MethodRouter<S> {
    on(MethodFilter::PUT, handler).into()
}

/// Routes `PATCH` requests to a handler.
pub fn patch<T, S: RouterState>(handler: impl Handler<T, S, Future = Responding>) -> MethodRouter<S> {
    on(MethodFilter::PATCH, handler).into()
}

/// Routes `DELETE` requests to a handler.
pub fn delete<T, S: RouterState>(handler: impl Handler<T, S, Future = Responding>) -> MethodRouter<S> {
    on(MethodFilter::DELETE, handler).into()
}
