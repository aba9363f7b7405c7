//! Bookmarks of AM's pages: `/XUI/#login`. What follows the hash never reaches a server, so a script forwards it. Other
//! providers send people here, too.

use super::{Visit, login::social_login};
use actix_web::{HttpRequest, HttpResponse, web};
use quorate_app::app::{AppState, settling};
use quorate_pages::{self as pages, i18n::Text};

/// Returns the page that forwards a bookmark, with links for browsers without script.
pub async fn forward(app: web::Data<AppState>, http: HttpRequest) -> HttpResponse {
    settling::login::note_step();

    if let Some(response) = social_login::forward(&app, &http) {
        return response;
    }
    match Visit::of(app, http).await {
        Ok(visit) => {
            let link = |text, page| (visit.frame.say(text), visit.link(page, &[]));
            let links = [
                link(Text::SignIn, "UI/Login"),
                link(Text::AccountTitle, "account"),
                link(Text::LogoutButton, "UI/Logout"),
            ];
            pages::xui::page(&visit.frame, links)
        }
        Err(page) => page,
    }
}
