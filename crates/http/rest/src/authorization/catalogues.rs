//! Types that the policy engine supports. The collections are read-only and equal in every realm.
//!
//! | collection          | code                   |
//! |---------------------|------------------------|
//! | `applicationtypes`  | [`APPLICATION_TYPES`]  |
//! | `conditiontypes`    | [`CONDITION_TYPES`]    |
//! | `subjecttypes`      | [`SUBJECT_TYPES`]      |
//! | `decisioncombiners` | [`DECISION_COMBINERS`] |

use quorate_app::state::privileges::Endpoint;
use quorate_crest::{
    Call, Description, Error, Item, Listing, Operation, Query, Resource, Shape, Totals, pointer::Names, query::Select,
};
use quorate_policy::catalogue;

/// Collection of types: its endpoint for permissions, and its items by name.
pub struct Catalogue(Endpoint, fn() -> Vec<catalogue::Item>);

/// Types of policy sets.
pub const APPLICATION_TYPES: Catalogue = Catalogue(Endpoint::ApplicationTypes, catalogue::application_types);
/// Types of conditions. Those that need an identity management system are omitted.
pub const CONDITION_TYPES: Catalogue = Catalogue(Endpoint::ConditionTypes, || catalogue::condition_types(false));
/// Types of subjects.
pub const SUBJECT_TYPES: Catalogue = Catalogue(Endpoint::SubjectTypes, catalogue::subject_types);
/// Ways to combine the decisions of several policies.
pub const DECISION_COMBINERS: Catalogue = Catalogue(Endpoint::DecisionCombiners, catalogue::decision_combiners);

impl Resource for Catalogue {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn describe(&self) -> Description {
        Description::of(self.shape()).can([Operation::Read, Operation::Query])
    }

    fn endpoint(&self) -> Endpoint {
        self.0
    }

    /// A single GET has the current time as revision.
    async fn read(&self, _: &Call<'_>, id: &str) -> Result<Item, Error> {
        let item = (self.1)().into_iter().find(|item| item.name == id).ok_or_else(Error::not_found)?;
        Ok(Item { id: item.name.to_owned(), revision: Some(super::now().to_string()), content: item.content })
    }

    async fn query(&self, _: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let all = (self.1)().into_iter().map(|item| Item::new(item.name, None, item.content));
        match &query.select {
            Select::Filter(_) => query.answer(all, Names::Exact, Totals::Remaining),
            Select::Id(_) | Select::Expression(_) => super::filter::present(query, all.collect()),
        }
    }
}
