//! Runs asynchronous tests.

use futures_util::future::LocalBoxFuture;

/// Turns an `async fn` into a test: `#[apply(async_test!)]`.
///
/// The test attribute of actix-web compiles the runtime's generic code once for each test, which doubles the size of
/// this crate.
macro_rules! async_test {
    ($(#[$attribute:meta])* async fn $name:ident() $body:block) => {
        #[test]
        $(#[$attribute])*
        fn $name() {
            $crate::support::runtime::block_on(Box::pin(async $body));
        }
    };
}

pub(crate) fn block_on(test: LocalBoxFuture<'_, ()>) {
    actix_web::rt::System::new().block_on(test);
}
