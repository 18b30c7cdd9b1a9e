//! Tests of cold history.
