//! End-to-end tests, against real nodes over real sockets. They form one binary, so that they are linked once and share clusters.

mod accounts;
mod api;
mod channels;
mod clients;
mod cluster;
mod devices;
mod files;
mod imports;
mod integrations;
mod layout;
mod messages;
mod moderation;
mod notifications;
mod operations;
mod organization;
mod search;
mod skipped;
mod supervision;
mod tenants;
mod threads;
mod users;
