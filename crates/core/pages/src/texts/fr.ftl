sign-in = Se connecter
sign-in-to = Se connecter à { $client }
back-to = Annuler et revenir à { $client }
user-name = Nom d’utilisateur
password = Mot de passe
one-time-code = Code à usage unique
recovery-code = Code de secours
use-recovery-code = Utiliser un code de secours
choose-service = Comment voulez-vous vous connecter ?
yes = Oui
no = Non
cancel = Annuler
show = Afficher
copy = Copier
check-now = Vérifier maintenant
keep-codes = Conservez ces codes de secours. Chacun fonctionne une fois, si vous perdez votre téléphone.
codes-kept = Je les ai enregistrés
qr-code = Code QR pour votre application d’authentification
qr-secret = Vous pouvez aussi saisir cette clé :
qr-open = Ouvrir une application sur cet appareil
unable = Cette étape demande quelque chose que cette page ne sait pas faire. Adressez-vous à votre assistance.
passkey-create = Créez une clé d’accès. Votre appareil demande votre empreinte, votre visage ou votre code.
passkey-use = Utilisez votre clé d’accès. Votre appareil demande votre empreinte, votre visage ou votre code.
passkey-missing = Ce navigateur ne peut pas utiliser de clés d’accès sur cette page. Essayez un autre navigateur, ou continuez sans clé d’accès.
passkey-failed = Cela n’a pas fonctionné, ou a pris trop de temps.
passkey-without = Continuer sans clé d’accès
accept-terms = J’accepte ces conditions
share-with = Partager mes données avec { $name }
security-question = Question de sécurité
security-answer = Réponse
sign-in-with = Se connecter avec
own-account = Nom d’utilisateur et mot de passe
required = Cette information est nécessaire.
too-short = { $length ->
    [one] Au moins un caractère.
   *[other] Au moins { $length } caractères.
}
too-long = { $length ->
    [one] Au plus un caractère.
   *[other] Au plus { $length } caractères.
}
taken = Quelqu’un d’autre l’utilise déjà.
first-name = Prénom
last-name = Nom de famille
phone-number = Numéro de téléphone
repeat-password = Répéter le mot de passe
name-taken = Ce nom d’utilisateur est pris. Veuillez en choisir un autre.
provider-failed = L’autre fournisseur n’a pas confirmé votre identité. Veuillez réessayer, ou vous connecter autrement.
provider-factor-missing = Votre fournisseur d’identité n’a pas confirmé de second facteur récent. Configurez-en un ou utilisez-le chez ce fournisseur, puis réessayez.
not-provisioned = Votre fournisseur d’identité vous a connecté, mais aucun compte n’est configuré ici pour cette connexion. Demandez un accès à votre assistance.
not-accepted = Cela n’est pas accepté.

wrong-password = Le nom d’utilisateur ou le mot de passe n’est pas correct. Veuillez réessayer.
wrong-code = Ce code n’est pas correct, ou il est trop ancien. Les codes changent toutes les 30 secondes.
wrong-answer = Ce n’était pas correct. Veuillez réessayer.
paused-title = Veuillez patienter un peu
paused = { $minutes ->
    [one] Il y a eu trop d’essais. Réessayez dans une minute, ou adressez-vous à votre assistance.
   *[other] Il y a eu trop d’essais. Réessayez dans { $minutes } minutes, ou adressez-vous à votre assistance.
}
try-again = Réessayer
locked = Ce compte est verrouillé. Adressez-vous à votre assistance.
lock-warning = { $left ->
    [one] Ce n’était pas correct. Après encore un essai incorrect, le compte sera verrouillé.
   *[other] Ce n’était pas correct. Après encore { $left } essais incorrects, le compte sera verrouillé.
}
not-active = Ce compte ne peut pas se connecter. Adressez-vous à votre assistance.
page-expired = Cette page est restée ouverte trop longtemps, ou a déjà été envoyée. Reconnectez-vous ; vous arriverez quand même où vous vouliez aller.
form-expired = Veuillez réessayer : ce formulaire était trop ancien.
cookies-needed = Votre navigateur n’a pas envoyé notre cookie. Autorisez les cookies pour ce site, puis réessayez.
session-limit = Vous êtes connecté sur trop d’appareils. Déconnectez-vous de l’un d’eux, puis réessayez.
other-user = Quelqu’un d’autre est connecté sur ce navigateur. Si vous continuez, sa session se termine ici.
sign-in-anew = Se connecter quand même
no-service = Cette façon de se connecter n’existe pas ici.
no-realm = Cet espace de connexion n’existe pas.
preview = Aperçu : seuls les administrateurs voient cette présentation, et ce formulaire ne connecte personne.
preview-refused = Seuls les administrateurs peuvent voir un aperçu. Connectez-vous à la console, puis rouvrez cette adresse.

suspended-title = Consultez vos e-mails
suspended = Si vos indications sont exactes, nous vous avons envoyé un e-mail. Suivez le lien qu’il contient. Vous pouvez fermer cette page.
link-title = Continuer ici ?
link-advice = Vous avez suivi un lien d’un de nos e-mails. Si vous n’avez rien demandé, fermez cette page.
link-over-title = Ce lien ne fonctionne plus
link-over = Il a déjà servi, ou il est trop ancien. Veuillez recommencer.

help = Aide
privacy = Confidentialité
terms = Conditions
trouble = Je n’arrive pas à me connecter
forgot-password = Mot de passe oublié ?
create-account = Créer un compte
language = Langue
change-language = Changer
error-title = Erreur :
go-on = Continuer
onward-title = Un instant
onward-link = Continuer

consent-title = Autoriser { $client } à voir ceci ?
consent-nothing = L’application veut seulement savoir que c’est vous.
consent-unknown = Nous n’avons pas vérifié cette application : elle s’est inscrite elle-même et a choisi son nom. N’autorisez que si vous savez qui vous a envoyé ici.
consent-act-title = Autoriser { $client } à agir en votre nom ?
consent-administer = Administrer le domaine { $realm } en votre nom, avec tous vos droits, pendant { $hours } heures au plus. N’autorisez que si vous avez lancé cette connexion vous-même, et non si quelqu’un vous a envoyé un lien ou un code.
consent-read = Lire tous les paramètres et utilisateurs que vous pouvez lire dans le domaine { $realm }, pendant { $hours } heures au plus. N’autorisez que si vous avez lancé cette connexion vous-même, et non si quelqu’un vous a envoyé un lien ou un code.
scope-openid = Votre identifiant d’utilisateur
scope-profile = Votre nom et votre profil
scope-email = Votre adresse e-mail
scope-address = Votre adresse postale
scope-phone = Votre numéro de téléphone
scope-groups = Les groupes dont vous faites partie
scope-offline-access = L’accès même après votre déconnexion
consent-publisher = Cette application est publiée par { $host }.
signed-in-as = Connecté en tant que { $name }.
not-you = Ce n’est pas vous ?
consent-remember = Ne plus demander pour les mêmes choses
consent-allow = Autoriser
consent-deny = Refuser
consent-back = Dans tous les cas, vous retournez vers { $host }.

client-error-title = Nous ne pouvons pas accepter cette demande
client-error-advice = Une application vous a envoyé ici avec une demande incorrecte. Ce n’est pas votre faute. Revenez en arrière et réessayez ; si cela persiste, transmettez ceci aux responsables de l’application :
unavailable-title = Un instant, nous revenons
unavailable-advice = Cette page réessaie d’elle-même. Si vous avez envoyé un formulaire, revenez en arrière et envoyez-le de nouveau.
server-error-title = Un problème est survenu chez nous
server-error-advice = Ce n’est pas votre faute. Réessayez dans un instant ; si cela persiste, transmettez ceci à votre assistance :

approval-title = { $client } attend votre réponse
approval-advice = N’autorisez cette demande que si vous en êtes à l’origine.
approval-compare = L’application doit afficher le même texte :
approval-until = Vous pouvez répondre jusqu’au { $time }.
approval-sign-in = Se connecter pour autoriser
approval-allowed = Vous avez autorisé la demande
approval-allowed-advice = Continuez là où vous avez commencé. Vous pouvez fermer cette page.
approval-denied = Vous avez refusé la demande
approval-denied-advice = L’application ne reçoit rien de notre part. Vous pouvez fermer cette page.
approval-not-taken = Votre réponse n’a pas été prise en compte
approval-over = La demande a déjà reçu une réponse ou a expiré. Recommencez dans l’application si nécessaire.

device-title = Connecter un appareil
device-advice = Saisissez le code affiché par votre appareil.
device-code = Code
device-unknown = Ce code n’est pas correct, ou il est trop ancien. Regardez de nouveau votre appareil.
device-paused = { $minutes ->
    [one] Il y a eu trop d’essais. Réessayez dans une minute.
   *[other] Il y a eu trop d’essais. Réessayez dans { $minutes } minutes.
}
device-confirm-title = Connecter { $client } ?
device-confirm-advice = Seulement si votre appareil affiche exactement ce code :
device-asks = { $client } demande :
device-allow = Connecter
device-deny = Non, arrêter
device-connected = Votre appareil est connecté
device-connected-advice = Continuez sur l’appareil. Vous pouvez fermer cette page.
device-refused = Votre appareil n’est pas connecté
device-refused-advice = Il ne reçoit rien de nous. Vous pouvez fermer cette page.

account-title = Votre compte
recovery-codes = Vos nouveaux codes de secours
profile = Profil
full-name = Nom
mail = Adresse e-mail
current-password = Mot de passe actuel
only-for-mail = Seulement si vous changez l’adresse e-mail.
save = Enregistrer
change-password = Changer le mot de passe
new-password = Nouveau mot de passe
new-password-hint = Au moins 8 caractères. Vous vous reconnecterez ensuite partout.
sessions = Où vous êtes connecté
this-session = ce navigateur
session-facts = Depuis { $from }, dernière utilisation { $used }
end = Terminer
end-all-others = Fermer toutes les autres sessions
end-others = { $count ->
    [one] Terminer une autre session
   *[other] Terminer { $count } autres sessions
}
second-factors = Seconds facteurs
no-devices = Vous n’avez pas de second facteur.
authenticator-app = Application d’authentification
passkey = Clé d’accès
remove = Supprimer
new-recovery-codes = Nouveaux codes de secours
applications = Applications connectées
no-applications = Aucune application n’a accès à vos données.
until = Au plus tard jusqu’au { $time }
until-withdrawn = Jusqu’à ce que vous le retiriez
withdraw = Retirer
done-profile = Votre profil est enregistré.
done-password = Votre mot de passe est changé. Connectez-vous avec le nouveau.
done-sessions = Cette session est terminée, sur tous les nœuds.
done-device = L’appareil est supprimé.
done-application = L’application n’a plus accès.
wrong-current-password = Votre mot de passe actuel n’est pas correct. Rien n’a été changé.
not-saved = Ceci n’a pas été enregistré :

sharing = Partages
sharing-requests = Demandes d’accès
sharing-request = { $name } demande l’accès à « { $resource } »
sharing-approved = { $name } a partagé « { $resource } » avec vous
sharing-mail-link = Les détails sont sur la page de votre compte :
sharing-owner = Appartient à { $name }
sharing-nobody = Partagé avec personne.
sharing-passed-on = Transmis par { $name }
sharing-limited = Restreint
sharing-inactive = Inactif
sharing-new = Partager avec quelqu’un
sharing-scopes = Autorisations
sharing-button = Partager
sharing-previous = Page précédente
sharing-next = Page suivante
sharing-no-scope = Choisissez au moins une autorisation.
sharing-no-user = Personne ne porte ce nom d’utilisateur. Vérifiez son orthographe.
sharing-gone = Cela a changé entre-temps. Vérifiez la liste ci-dessous.
sharing-done = Enregistré. La modification s’applique dès maintenant.
sharing-consent = Utiliser ce qui vous appartient ou est partagé avec vous, et demander l’accès en votre nom

logout-title = Se déconnecter ?
logout-advice = Vous vous déconnectez sur ce navigateur. Les autres appareils restent connectés.
logout-button = Se déconnecter
logout-stay = Rester connecté
signed-out-title = Vous êtes déconnecté
signed-out-advice = Sur ce navigateur. Les autres appareils restent connectés.
sign-in-again = Se reconnecter
factor-too-old = Rien n’a été modifié. Reconnectez-vous avec votre second facteur, puis refaites la modification.
choose-factor = Choisissez un second facteur
choose-enrolment = Configurez un second facteur pour continuer
scan-code = Ajoutez le compte à votre application d’authentification, puis continuez.
temporary-password = Votre mot de passe est temporaire. Choisissez-en un nouveau.
password-mismatch = Les mots de passe ne correspondent pas.
common-password = Ce mot de passe est trop courant. Choisissez-en un plus difficile à deviner.
mfa-off = Un administrateur décide quelles connexions demandent un second facteur.
add-app = Configurer une application d’authentification
add-passkey = Ajouter une clé d’accès
linked-accounts = Comptes liés
done-unlink = Le compte n’est plus lié.
mail-unverified = { $address } n’est pas encore vérifiée.
send-link = Envoyer un lien de vérification
done-link = Nous vous avons envoyé un lien.
verify-title = Vérifiez votre adresse e-mail
verify-advice = Continuez seulement si le compte { $name } est le vôtre. Il utilisera { $address }.
verify-done = Votre adresse e-mail est vérifiée.
verify-taken = Un autre compte utilise déjà cette adresse. Contactez un administrateur.

console = Console d’administration
console-no-realm = Le domaine de ce lien n’existe pas. Demandez un nouveau lien à son expéditeur.
console-no-access = Vous êtes connecté en tant que { $name } dans le domaine { $own }. Ce compte n’a aucun droit dans la console de { $realm }. Contactez un administrateur ou utilisez un autre compte.
sign-in-other = Utiliser un autre compte
sign-in-top-level = Se connecter plutôt au domaine racine
sign-in-to-realm = Se connecter plutôt à { $realm }
sign-in-at-provider = Les utilisateurs de ce domaine se connectent auprès de leur fournisseur d’identité.

confirm-session = Fermer cette session ?
effect-session = Vous serez déconnecté du navigateur ou de l’application qui l’utilise.
confirm-sessions = Fermer toutes les autres sessions ?
effect-sessions = Vous restez connecté ici. Partout ailleurs, vous devrez vous reconnecter.
confirm-device = Supprimer ce second facteur ?
effect-device = Vous ne pourrez plus vous connecter avec lui ni avec ses codes de secours. Cette action est irréversible.
confirm-codes = Remplacer vos codes de secours ?
effect-codes = Les codes enregistrés pour ce facteur ne fonctionneront plus.
confirm-unlink = Supprimer ce compte lié ?
effect-unlink = Vous ne pourrez plus vous connecter ici avec ce compte.
confirm-withdraw = Retirer cet accès ?
effect-application = L’application perd aussitôt l’accès à vos données et peut vous déconnecter.
effect-share = Cette personne perd aussitôt l’accès, ainsi que celles à qui elle l’a transmis.
