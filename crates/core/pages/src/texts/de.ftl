sign-in = Anmelden
sign-in-to = Bei { $client } anmelden
back-to = Abbrechen und zurück zu { $client }
user-name = Benutzername
password = Passwort
one-time-code = Einmalcode
recovery-code = Notfallcode
use-recovery-code = Einen Notfallcode verwenden
choose-service = Wie möchten Sie sich anmelden?
yes = Ja
no = Nein
cancel = Abbrechen
show = Zeigen
copy = Kopieren
check-now = Jetzt nachsehen
keep-codes = Bewahren Sie diese Notfallcodes auf. Jeder gilt einmal, falls Sie Ihr Telefon verlieren.
codes-kept = Ich habe sie gespeichert
qr-code = QR-Code für Ihre Authenticator-App
qr-secret = Sie können auch diesen Schlüssel eintippen:
qr-open = Eine App auf diesem Gerät öffnen
unable = Dieser Schritt braucht etwas, das diese Seite nicht kann. Bitte fragen Sie Ihren Helpdesk.
passkey-create = Erstellen Sie einen Passkey. Ihr Gerät fragt nach Fingerabdruck, Gesicht oder PIN.
passkey-use = Benutzen Sie Ihren Passkey. Ihr Gerät fragt nach Fingerabdruck, Gesicht oder PIN.
passkey-missing = Dieser Browser kann auf dieser Seite keine Passkeys benutzen. Nehmen Sie einen anderen Browser, oder machen Sie ohne Passkey weiter.
passkey-failed = Das hat nicht geklappt, oder es hat zu lange gedauert.
passkey-without = Ohne Passkey weiter
accept-terms = Ich bin damit einverstanden
share-with = Meine Daten mit { $name } teilen
security-question = Sicherheitsfrage
security-answer = Antwort
sign-in-with = Anmelden mit
own-account = Benutzername und Passwort
required = Das wird gebraucht.
too-short = { $length ->
    [one] Mindestens ein Zeichen.
   *[other] Mindestens { $length } Zeichen.
}
too-long = { $length ->
    [one] Höchstens ein Zeichen.
   *[other] Höchstens { $length } Zeichen.
}
taken = Das hat schon jemand anders.
first-name = Vorname
last-name = Nachname
phone-number = Telefonnummer
repeat-password = Passwort wiederholen
name-taken = Dieser Benutzername ist vergeben. Bitte wählen Sie einen anderen.
provider-failed = Der andere Anbieter hat nicht bestätigt, wer Sie sind. Bitte versuchen Sie es noch einmal, oder melden Sie sich anders an.
provider-factor-missing = Ihr Identitätsanbieter hat keinen kürzlich verwendeten zweiten Faktor bestätigt. Richten Sie dort einen ein oder verwenden Sie ihn, und versuchen Sie es dann noch einmal.
not-provisioned = Ihr Identitätsanbieter hat Sie angemeldet, aber hier ist kein Konto für diese Anmeldung eingerichtet. Bitte fragen Sie Ihren Helpdesk nach einem Zugang.
not-accepted = Das wird nicht angenommen.

wrong-password = Benutzername oder Passwort stimmt nicht. Bitte versuchen Sie es noch einmal.
wrong-code = Der Code stimmt nicht oder ist zu alt. Codes wechseln alle 30 Sekunden.
wrong-answer = Das stimmte nicht. Bitte versuchen Sie es noch einmal.
paused-title = Bitte warten Sie ein wenig
paused = { $minutes ->
    [one] Das waren zu viele Versuche. Versuchen Sie es in einer Minute wieder, oder fragen Sie Ihren Helpdesk.
   *[other] Das waren zu viele Versuche. Versuchen Sie es in { $minutes } Minuten wieder, oder fragen Sie Ihren Helpdesk.
}
try-again = Noch einmal versuchen
locked = Dieses Konto ist gesperrt. Bitte fragen Sie Ihren Helpdesk.
lock-warning = { $left ->
    [one] Das stimmte nicht. Nach einem weiteren falschen Versuch wird das Konto gesperrt.
   *[other] Das stimmte nicht. Nach { $left } weiteren falschen Versuchen wird das Konto gesperrt.
}
not-active = Dieses Konto kann sich nicht anmelden. Bitte fragen Sie Ihren Helpdesk.
page-expired = Diese Seite war zu lange offen oder wurde schon abgeschickt. Bitte melden Sie sich noch einmal an; Sie kommen trotzdem dorthin, wohin Sie wollten.
form-expired = Bitte versuchen Sie es noch einmal: Das Formular war zu alt.
cookies-needed = Ihr Browser hat unser Cookie nicht geschickt. Erlauben Sie Cookies für diese Seite und versuchen Sie es noch einmal.
session-limit = Sie sind auf zu vielen Geräten angemeldet. Melden Sie sich auf einem davon ab und versuchen Sie es noch einmal.
other-user = In diesem Browser ist jemand anders angemeldet. Wenn Sie weitermachen, endet diese Sitzung hier.
sign-in-anew = Trotzdem anmelden
no-service = Diese Art der Anmeldung gibt es hier nicht.
no-realm = Diesen Ort der Anmeldung gibt es nicht.
preview = Vorschau: Nur Administratoren sehen diese Gestaltung, und dieses Formular meldet niemanden an.
preview-refused = Nur Administratoren können eine Vorschau sehen. Melden Sie sich an der Konsole an und öffnen Sie diese Adresse erneut.

suspended-title = Sehen Sie in Ihre Mails
suspended = Wenn Ihre Angaben stimmen, haben wir Ihnen eine Mail geschickt. Folgen Sie dem Link darin. Diese Seite können Sie schließen.
link-title = Hier fortfahren?
link-advice = Sie sind einem Link aus einer unserer Mails gefolgt. Wenn Sie sie nicht angefordert haben, schließen Sie diese Seite.
link-over-title = Dieser Link gilt nicht mehr
link-over = Er wurde schon benutzt oder ist zu alt. Bitte beginnen Sie von vorn.

help = Hilfe
privacy = Datenschutz
terms = Nutzungsbedingungen
trouble = Ich kann mich nicht anmelden
forgot-password = Passwort vergessen?
create-account = Konto erstellen
language = Sprache
change-language = Ändern
error-title = Fehler:
go-on = Weiter
onward-title = Einen Moment
onward-link = Weiter

consent-title = Darf { $client } das sehen?
consent-nothing = Die Anwendung möchte nur wissen, dass Sie es sind.
consent-unknown = Diese Anwendung haben wir nicht geprüft: Sie hat sich selbst angemeldet und ihren Namen selbst gewählt. Erlauben Sie das nur, wenn Sie wissen, wer Sie hierher geschickt hat.
consent-act-title = Darf { $client } in Ihrem Namen handeln?
consent-administer = Den Realm { $realm } in Ihrem Namen verwalten, mit allen Ihren Rechten, bis zu { $hours } Stunden lang. Erlauben Sie das nur, wenn Sie diese Anmeldung selbst gestartet haben, und nicht, wenn Ihnen jemand einen Link oder Code geschickt hat.
consent-read = Alle Einstellungen und Benutzer lesen, die Sie im Realm { $realm } lesen können, bis zu { $hours } Stunden lang. Erlauben Sie das nur, wenn Sie diese Anmeldung selbst gestartet haben, und nicht, wenn Ihnen jemand einen Link oder Code geschickt hat.
scope-openid = Ihre Benutzerkennung
scope-profile = Ihr Name und Ihr Profil
scope-email = Ihre E-Mail-Adresse
scope-address = Ihre Anschrift
scope-phone = Ihre Telefonnummer
scope-groups = Die Gruppen, denen Sie angehören
scope-offline-access = Zugriff, auch wenn Sie nicht angemeldet sind
consent-publisher = Diese Anwendung wird von { $host } veröffentlicht.
signed-in-as = Angemeldet als { $name }.
not-you = Jemand anders?
consent-remember = Für dieselben Dinge nicht mehr fragen
consent-allow = Erlauben
consent-deny = Nicht erlauben
consent-back = In jedem Fall geht es zurück zu { $host }.

client-error-title = Diese Anfrage können wir nicht annehmen
client-error-advice = Eine Anwendung hat Sie mit einer fehlerhaften Anfrage hierher geschickt. Es liegt nicht an Ihnen. Gehen Sie zurück und versuchen Sie es noch einmal; wenn es dabei bleibt, hilft den Leuten der Anwendung das hier:
unavailable-title = Einen Moment, wir sind gleich wieder da
unavailable-advice = Diese Seite versucht es von selbst noch einmal. Haben Sie ein Formular abgeschickt, gehen Sie zurück und schicken Sie es noch einmal.
server-error-title = Hier ist etwas schiefgegangen
server-error-advice = Es liegt nicht an Ihnen. Versuchen Sie es gleich noch einmal; wenn es dabei bleibt, hilft Ihrem Helpdesk das hier:

approval-title = { $client } wartet auf Ihre Antwort
approval-advice = Erlauben Sie das nur, wenn Sie es selbst begonnen haben.
approval-compare = Die Anwendung muss denselben Text zeigen:
approval-until = Sie können bis { $time } antworten.
approval-sign-in = Zum Erlauben anmelden
approval-allowed = Sie haben die Anfrage erlaubt
approval-allowed-advice = Es geht dort weiter, wo Sie begonnen haben. Diese Seite können Sie schließen.
approval-denied = Sie haben die Anfrage abgelehnt
approval-denied-advice = Die Anwendung bekommt nichts von uns. Diese Seite können Sie schließen.
approval-not-taken = Ihre Antwort wurde nicht angenommen
approval-over = Die Anfrage ist schon beantwortet oder zu alt. Beginnen Sie bei Bedarf in der Anwendung neu.

device-title = Ein Gerät verbinden
device-advice = Geben Sie den Code ein, den Ihr Gerät zeigt.
device-code = Code
device-unknown = Der Code stimmt nicht oder ist zu alt. Sehen Sie noch einmal auf Ihr Gerät.
device-paused = { $minutes ->
    [one] Das waren zu viele Versuche. In einer Minute geht es weiter.
   *[other] Das waren zu viele Versuche. In { $minutes } Minuten geht es weiter.
}
device-confirm-title = { $client } verbinden?
device-confirm-advice = Nur wenn Ihr Gerät genau diesen Code zeigt:
device-asks = { $client } möchte:
device-allow = Verbinden
device-deny = Nein, abbrechen
device-connected = Ihr Gerät ist verbunden
device-connected-advice = Dort geht es weiter. Diese Seite können Sie schließen.
device-refused = Ihr Gerät ist nicht verbunden
device-refused-advice = Es bekommt nichts von uns. Diese Seite können Sie schließen.

account-title = Ihr Konto
recovery-codes = Ihre neuen Notfallcodes
profile = Profil
full-name = Name
mail = E-Mail-Adresse
current-password = Jetziges Passwort
only-for-mail = Nur wenn Sie die E-Mail-Adresse ändern.
save = Speichern
change-password = Passwort ändern
new-password = Neues Passwort
new-password-hint = Mindestens 8 Zeichen. Danach melden Sie sich überall neu an.
sessions = Wo Sie angemeldet sind
this-session = dieser Browser
session-facts = Von { $from }, zuletzt benutzt { $used }
end = Beenden
end-all-others = Alle anderen Sitzungen beenden
end-others = { $count ->
    [one] Eine andere Sitzung beenden
   *[other] { $count } andere Sitzungen beenden
}
second-factors = Zweite Faktoren
no-devices = Sie haben keinen zweiten Faktor.
authenticator-app = Authenticator-App
passkey = Passkey
remove = Entfernen
new-recovery-codes = Neue Notfallcodes
applications = Verbundene Anwendungen
no-applications = Keine Anwendung hat Zugriff auf Ihre Daten.
until = Längstens bis { $time }
until-withdrawn = Bis Sie es entziehen
withdraw = Entziehen
done-profile = Ihr Profil ist gespeichert.
done-password = Ihr Passwort ist geändert. Bitte melden Sie sich mit dem neuen an.
done-sessions = Die Sitzung ist beendet, auf allen Knoten.
done-device = Das Gerät ist entfernt.
done-application = Die Anwendung hat keinen Zugriff mehr.
wrong-current-password = Ihr jetziges Passwort stimmt nicht. Nichts wurde geändert.
not-saved = Das wurde nicht gespeichert:

sharing = Freigaben
sharing-requests = Zugriffsanfragen
sharing-request = { $name } bittet um Zugriff auf „{ $resource }“
sharing-approved = { $name } hat „{ $resource }“ für Sie freigegeben
sharing-mail-link = Alles Weitere finden Sie in Ihrem Konto:
sharing-owner = Gehört { $name }
sharing-nobody = Für niemanden freigegeben.
sharing-passed-on = Weitergegeben von { $name }
sharing-limited = Eingeschränkt
sharing-inactive = Nicht aktiv
sharing-new = Für jemanden freigeben
sharing-scopes = Berechtigungen
sharing-button = Freigeben
sharing-previous = Vorherige Seite
sharing-next = Nächste Seite
sharing-no-scope = Wählen Sie mindestens eine Berechtigung.
sharing-no-user = Niemand hat diesen Benutzernamen. Prüfen Sie die Schreibweise.
sharing-gone = Es hat sich inzwischen geändert. Prüfen Sie die Liste unten.
sharing-done = Gespeichert. Die Änderung gilt ab sofort.
sharing-consent = Nutzen, was Ihnen gehört oder für Sie freigegeben ist, und in Ihrem Namen um Zugriff bitten

logout-title = Abmelden?
logout-advice = Sie melden sich in diesem Browser ab. Andere Geräte bleiben angemeldet.
logout-button = Abmelden
logout-stay = Angemeldet bleiben
signed-out-title = Sie sind abgemeldet
signed-out-advice = In diesem Browser. Andere Geräte bleiben angemeldet.
sign-in-again = Wieder anmelden
factor-too-old = Es wurde nichts geändert. Melden Sie sich erneut mit Ihrem zweiten Faktor an und wiederholen Sie dann die Änderung.
choose-factor = Wählen Sie einen zweiten Faktor
choose-enrolment = Richten Sie einen zweiten Faktor ein, um fortzufahren
scan-code = Fügen Sie das Konto Ihrer Authenticator-App hinzu und fahren Sie dann fort.
temporary-password = Ihr Passwort ist vorläufig. Wählen Sie ein neues.
password-mismatch = Die Passwörter stimmen nicht überein.
common-password = Dieses Passwort ist zu verbreitet. Wählen Sie eines, das schwerer zu erraten ist.
mfa-off = Die Administration entscheidet, welche Anmeldungen einen zweiten Faktor verlangen.
add-app = Authenticator-App einrichten
add-passkey = Passkey hinzufügen
linked-accounts = Verknüpfte Konten
done-unlink = Das Konto ist nicht mehr verknüpft.
mail-unverified = { $address } ist noch nicht bestätigt.
send-link = Bestätigungslink senden
done-link = Wir haben Ihnen einen Link gesendet.
verify-title = E-Mail-Adresse bestätigen
verify-advice = Fahren Sie nur fort, wenn das Konto { $name } Ihnen gehört. Es verwendet dann { $address }.
verify-done = Ihre E-Mail-Adresse ist bestätigt.
verify-taken = Ein anderes Konto verwendet diese E-Mail-Adresse bereits. Wenden Sie sich an die Administration.

console = Verwaltungskonsole
console-no-realm = Den Realm in diesem Link gibt es nicht. Bitten Sie den Absender um einen neuen Link.
console-no-access = Sie sind als { $name } im Realm { $own } angemeldet. Dieses Konto hat keine Rechte in der Konsole von { $realm }. Wenden Sie sich an einen Administrator oder verwenden Sie ein anderes Konto.
sign-in-other = Anderes Konto verwenden
sign-in-top-level = Stattdessen im obersten Realm anmelden
sign-in-to-realm = Stattdessen in { $realm } anmelden
sign-in-at-provider = Die Benutzer dieses Realms melden sich bei ihrem Identitätsanbieter an.

confirm-session = Diese Sitzung beenden?
effect-session = Sie werden in dem Browser oder der App abgemeldet, die sie verwendet.
confirm-sessions = Alle anderen Sitzungen beenden?
effect-sessions = Hier bleiben Sie angemeldet. Überall sonst müssen Sie sich neu anmelden.
confirm-device = Diesen zweiten Faktor entfernen?
effect-device = Sie können sich damit und mit seinen Notfallcodes nicht mehr anmelden. Das lässt sich nicht rückgängig machen.
confirm-codes = Ihre Notfallcodes ersetzen?
effect-codes = Die Codes, die Sie für diesen Faktor gespeichert haben, gelten dann nicht mehr.
confirm-unlink = Dieses verknüpfte Konto entfernen?
effect-unlink = Sie können sich damit hier nicht mehr anmelden.
confirm-withdraw = Diesen Zugriff entziehen?
effect-application = Die Anwendung verliert sofort den Zugriff auf Ihre Daten und meldet Sie möglicherweise ab.
effect-share = Diese Person verliert den Zugriff sofort, ebenso alle, an die sie ihn weitergegeben hat.
