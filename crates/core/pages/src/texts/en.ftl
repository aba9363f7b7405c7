sign-in = Sign in
sign-in-to = Sign in to { $client }
back-to = Cancel and go back to { $client }
user-name = User name
password = Password
one-time-code = One-time code
recovery-code = Recovery code
use-recovery-code = Use a recovery code
choose-service = How do you want to sign in?
yes = Yes
no = No
cancel = Cancel
show = Show
copy = Copy
check-now = Check now
keep-codes = Save these recovery codes. Each works once, if you lose your phone.
codes-kept = I have saved them
qr-code = QR code for your authenticator app
qr-secret = You can also type this key:
qr-open = Open an app on this device
unable = This step needs something that this page can’t do. Please ask your help desk.
passkey-create = Create a passkey. Your device asks for your fingerprint, face or PIN.
passkey-use = Use your passkey. Your device asks for your fingerprint, face or PIN.
passkey-missing = This browser can’t use passkeys on this page. Try another browser, or continue without a passkey.
passkey-failed = That did not work, or it took too long.
passkey-without = Continue without a passkey
accept-terms = I accept these terms
share-with = Share my data with { $name }
security-question = Security question
security-answer = Answer
sign-in-with = Sign in with
own-account = User name and password
required = This is needed.
too-short = { $length ->
    [one] At least one character.
   *[other] At least { $length } characters.
}
too-long = { $length ->
    [one] At most one character.
   *[other] At most { $length } characters.
}
taken = Somebody else has this already.
first-name = First name
last-name = Last name
phone-number = Phone number
repeat-password = Repeat the password
name-taken = This user name is taken. Please choose another one.
provider-failed = The other provider did not confirm who you are. Please try again, or sign in another way.
provider-factor-missing = Your identity provider did not confirm a recent second factor. Set one up or use it there, then try again.
not-provisioned = Your identity provider has signed you in, but no account here is set up for this login. Please ask your help desk to give you access.
not-accepted = This is not accepted.

wrong-password = User name or password is not right. Please try again.
wrong-code = That code is not right, or it is too old. Codes change every 30 seconds.
wrong-answer = That was not right. Please try again.
paused-title = Please wait a little
paused = { $minutes ->
    [one] There were too many attempts. Try again in one minute, or ask your help desk.
   *[other] There were too many attempts. Try again in { $minutes } minutes, or ask your help desk.
}
try-again = Try again
locked = This account is locked. Please ask your help desk.
lock-warning = { $left ->
    [one] That was not right. After one more wrong attempt, the account is locked.
   *[other] That was not right. After { $left } more wrong attempts, the account is locked.
}
not-active = This account can’t sign in. Please ask your help desk.
page-expired = This page was open for too long, or was sent already. Please sign in again; you still get to where you wanted to go.
form-expired = Please try again: this form was too old.
cookies-needed = Your browser did not send our cookie. Allow cookies for this site, then try again.
session-limit = You are signed in on too many devices. Sign out on one of them, then try again.
other-user = Somebody else is signed in on this browser. If you go on, their session ends here.
sign-in-anew = Sign in anyway
no-service = There is no such way to sign in here.
no-realm = There is no such place to sign in.
preview = Preview: only administrators see this look, and this form signs nobody in.
preview-refused = Only administrators can see a preview. Sign in to the console, then open this address again.

suspended-title = Check your mail
suspended = If what you typed is right, we have sent you a mail. Follow the link in it to go on. You can close this page.
link-title = Continue in this browser?
link-advice = You followed a link from one of our mails. If you did not ask for it, close this page.
link-over-title = This link does not work any more
link-over = It was used already, or it is too old. Please start again.

help = Help
privacy = Privacy
terms = Terms
trouble = I can’t sign in
forgot-password = Forgot your password?
create-account = Create an account
language = Language
change-language = Change
error-title = Error:
go-on = Continue
onward-title = One moment
onward-link = Continue

consent-title = Allow { $client } to see this?
consent-nothing = It only wants to know that it is you.
consent-unknown = We have not checked this application: it registered itself, and chose its own name. Allow this only if you know who sent you here.
consent-act-title = Allow { $client } to act as you?
consent-administer = Administer the realm { $realm } as you, with all your rights, for up to { $hours } hours. Allow this only if you started this login yourself, not if somebody sent you a link or code.
consent-read = Read all settings and users that you can read in the realm { $realm }, for up to { $hours } hours. Allow this only if you started this login yourself, not if somebody sent you a link or code.
scope-openid = Your user ID
scope-profile = Your name and profile
scope-email = Your email address
scope-address = Your postal address
scope-phone = Your phone number
scope-groups = The groups that you belong to
scope-offline-access = Access while you are not signed in
consent-publisher = This application is published by { $host }.
signed-in-as = Signed in as { $name }.
not-you = Not you?
consent-remember = Don’t ask again for the same things
consent-allow = Allow
consent-deny = Don’t allow
consent-back = Either way you go back to { $host }.

client-error-title = We can’t accept this request
client-error-advice = An application sent you here with a request that is not right. It is not your fault. Go back and try again; if it stays, tell the application’s people this:
unavailable-title = One moment, we are coming back
unavailable-advice = This page tries again by itself. If you sent a form, go back and send it again.
server-error-title = Something went wrong here
server-error-advice = It is not your fault. Try again in a moment; if it stays, tell your help desk this:

approval-title = { $client } waits for your answer
approval-advice = Allow this only if you started it yourself.
approval-compare = The application must show the same text:
approval-until = You can answer until { $time }.
approval-sign-in = Sign in to allow
approval-allowed = You have allowed the request
approval-allowed-advice = Go on where you started. You can close this page.
approval-denied = You have refused the request
approval-denied-advice = The application gets nothing from us. You can close this page.
approval-not-taken = Your answer was not taken
approval-over = The request was answered before, or it is too old. Start again in the application if you still need it.

device-title = Connect a device
device-advice = Type the code that your device shows.
device-code = Code
device-unknown = That code is not right, or it is too old. Look again at your device.
device-paused = { $minutes ->
    [one] There were too many attempts. Try again in one minute.
   *[other] There were too many attempts. Try again in { $minutes } minutes.
}
device-confirm-title = Connect { $client }?
device-confirm-advice = Only if your device shows exactly this code:
device-asks = { $client } asks for:
device-allow = Connect
device-deny = No, stop
device-connected = Your device is connected
device-connected-advice = Go on there. You can close this page.
device-refused = Your device is not connected
device-refused-advice = It gets nothing from us. You can close this page.

account-title = Your account
recovery-codes = Your new recovery codes
profile = Profile
full-name = Name
mail = Email address
current-password = Current password
only-for-mail = Only if you change the email address.
save = Save
change-password = Change password
new-password = New password
new-password-hint = At least 8 characters. You then sign in again everywhere.
sessions = Where you are signed in
this-session = this browser
session-facts = From { $from }, last used { $used }
end = End
end-all-others = End all other sessions
end-others = { $count ->
    [one] End one other session
   *[other] End { $count } other sessions
}
second-factors = Second factors
no-devices = You have no second factor.
authenticator-app = Authenticator app
passkey = Passkey
remove = Remove
new-recovery-codes = New recovery codes
applications = Connected applications
no-applications = No application has access to your data.
until = Until { $time } at most
until-withdrawn = Until you withdraw it
withdraw = Withdraw
done-profile = Your profile is saved.
done-password = Your password is changed. Please sign in with the new one.
done-sessions = That session is ended, on all nodes.
done-device = The device is removed.
done-application = The application has no access any more.
wrong-current-password = Your current password is not right. Nothing was changed.
not-saved = This was not saved:

sharing = Sharing
sharing-requests = Requests for access
sharing-request = { $name } asks for access to “{ $resource }”
sharing-approved = { $name } has shared “{ $resource }” with you
sharing-mail-link = You find it on your account page:
sharing-owner = Belongs to { $name }
sharing-nobody = Not shared with anybody.
sharing-passed-on = Passed on by { $name }
sharing-limited = Restricted
sharing-inactive = Not active
sharing-new = Share with somebody
sharing-scopes = Permissions
sharing-button = Share
sharing-previous = Previous page
sharing-next = Next page
sharing-no-scope = Choose at least one permission.
sharing-no-user = Nobody has this user name. Check its spelling.
sharing-gone = It has changed in the meantime. Check the list below.
sharing-done = Saved. The change applies from now on.
sharing-consent = Use what you own or others share with you, and ask for access in your name

logout-title = Sign out?
logout-advice = You sign out on this browser. Other devices stay signed in.
logout-button = Sign out
logout-stay = Stay signed in
signed-out-title = You are signed out
signed-out-advice = On this browser. Other devices stay signed in.
sign-in-again = Sign in again
factor-too-old = Nothing was changed. Sign in again with your second factor, and then repeat the change.
choose-factor = Choose a second factor
choose-enrolment = Set up a second factor to continue
scan-code = Add the account to your authenticator app, then continue.
temporary-password = Your password is temporary. Choose a new one.
password-mismatch = The passwords do not match.
common-password = This password is too common. Choose one that is harder to guess.
mfa-off = An administrator decides which logins ask for a second factor.
add-app = Set up an authenticator app
add-passkey = Add a passkey
linked-accounts = Linked accounts
done-unlink = The account is no longer linked.
mail-unverified = { $address } is not verified yet.
send-link = Send a verification link
done-link = We have sent you a link.
verify-title = Verify your email address
verify-advice = Continue only if the account { $name } is yours. It then uses { $address }.
verify-done = Your email address is verified.
verify-taken = Another account already uses this email address. Contact an administrator.

console = Administration console
console-no-realm = The realm in this link does not exist. Ask its sender for a new link.
console-no-access = You are signed in as { $name } of the realm { $own }. This account has no rights in the console of { $realm }. Ask an administrator, or use another account.
sign-in-other = Use another account
sign-in-top-level = Sign in to the top-level realm instead
sign-in-to-realm = Sign in to { $realm } instead
sign-in-at-provider = The users of this realm sign in at their identity provider.

confirm-session = End this session?
effect-session = You are signed out of the browser or app that uses it.
confirm-sessions = End all other sessions?
effect-sessions = You stay signed in here. Everywhere else, you have to sign in again.
confirm-device = Remove this second factor?
effect-device = You can no longer sign in with it or with its recovery codes. This cannot be undone.
confirm-codes = Replace your recovery codes?
effect-codes = The codes that you saved for this factor stop working.
confirm-unlink = Remove this linked account?
effect-unlink = You can no longer sign in here with it.
confirm-withdraw = Withdraw this access?
effect-application = The application loses access to your data at once, and may sign you out.
effect-share = This user loses the access at once, and so does everybody to whom they passed it on.
