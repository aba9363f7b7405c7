//! Passwords in plain text that many users have. Such a value is a mask or a default, which others know too.

use crate::users::{Record, UserFile, UserOptions, fields::User, index::Index};
use quorate_base::host;
use std::io;

/// Number of users from which on a password counts as shared. Two may have chosen the same by chance.
const MANY: usize = 3;

/// Number of users for each password, up to [`MANY`].
pub(super) struct SharedPasswords {
    counts: Index,
    /// Never leaves this process, so the digests in the temporary file reveal no password.
    salt: u128,
}

impl SharedPasswords {
    /// Reads the files, if passwords in plain text are imported.
    pub fn count(files: &[UserFile], options: &UserOptions) -> io::Result<Self> {
        let mut shared = Self { counts: Index::new()?, salt: host::random_id() };
        for file in files.iter().filter(|_| options.plain_passwords) {
            file.read(options, &mut |record| {
                let Record::User(fields) = record else { return Ok(()) };
                fields.into_user(options).plain_password().map_or(Ok(()), |password| shared.add(password))
            })?;
        }
        Ok(shared)
    }

    fn key(&self, password: &str) -> String {
        format!("{} {password}", self.salt)
    }

    fn users_of(&self, password: &str) -> io::Result<usize> {
        Ok(self.counts.get(&self.key(password))?.and_then(|count| count.parse().ok()).unwrap_or_default())
    }

    fn add(&mut self, password: &str) -> io::Result<()> {
        match self.users_of(password)? {
            MANY.. => Ok(()),
            count => self.counts.insert(&self.key(password), &(count + 1).to_string()),
        }
    }

    /// Removes the password of a user if it is shared.
    pub fn drop_from(&self, user: &mut User) -> io::Result<()> {
        if user.plain_password().map(|password| self.users_of(password)).transpose()? >= Some(MANY) {
            user.drop_password("its password is left out, because several other users have the same: let it be reset");
        }
        Ok(())
    }
}
