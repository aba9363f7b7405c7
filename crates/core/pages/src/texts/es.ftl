sign-in = Iniciar sesión
sign-in-to = Iniciar sesión en { $client }
back-to = Cancelar y volver a { $client }
user-name = Nombre de usuario
password = Contraseña
one-time-code = Código de un solo uso
recovery-code = Código de recuperación
use-recovery-code = Usar un código de recuperación
choose-service = ¿Cómo quiere iniciar sesión?
yes = Sí
no = No
cancel = Cancelar
show = Mostrar
copy = Copiar
check-now = Comprobar ahora
keep-codes = Guarde estos códigos de recuperación. Cada uno funciona una vez, si pierde su teléfono.
codes-kept = Los he guardado
qr-code = Código QR para su aplicación de autenticación
qr-secret = También puede escribir esta clave:
qr-open = Abrir una aplicación en este dispositivo
unable = Este paso necesita algo que esta página no puede hacer. Pregunte a su servicio de asistencia.
passkey-create = Cree una llave de acceso. Su dispositivo le pide la huella, la cara o el PIN.
passkey-use = Use su llave de acceso. Su dispositivo le pide la huella, la cara o el PIN.
passkey-missing = Este navegador no puede usar llaves de acceso en esta página. Pruebe otro navegador, o continúe sin llave de acceso.
passkey-failed = No ha funcionado, o ha tardado demasiado.
passkey-without = Continuar sin llave de acceso
accept-terms = Acepto estas condiciones
share-with = Compartir mis datos con { $name }
security-question = Pregunta de seguridad
security-answer = Respuesta
sign-in-with = Iniciar sesión con
own-account = Nombre de usuario y contraseña
required = Este dato es necesario.
too-short = { $length ->
    [one] Al menos un carácter.
   *[other] Al menos { $length } caracteres.
}
too-long = { $length ->
    [one] Como máximo un carácter.
   *[other] Como máximo { $length } caracteres.
}
taken = Otra persona ya lo usa.
first-name = Nombre de pila
last-name = Apellidos
phone-number = Número de teléfono
repeat-password = Repetir la contraseña
name-taken = Este nombre de usuario ya está en uso. Elija otro.
provider-failed = El otro proveedor no ha confirmado quién es usted. Inténtelo de nuevo o inicie sesión de otra forma.
provider-factor-missing = Su proveedor de identidad no ha confirmado un segundo factor reciente. Configúrelo o úselo allí e inténtelo de nuevo.
not-provisioned = Su proveedor de identidad ha iniciado su sesión, pero aquí no hay ninguna cuenta configurada para este inicio de sesión. Pida acceso a su servicio de asistencia.
not-accepted = Esto no se acepta.

wrong-password = El nombre de usuario o la contraseña no es correcto. Inténtelo de nuevo.
wrong-code = Ese código no es correcto o es demasiado antiguo. Los códigos cambian cada 30 segundos.
wrong-answer = No era correcto. Inténtelo de nuevo.
paused-title = Espere un poco
paused = { $minutes ->
    [one] Hubo demasiados intentos. Inténtelo de nuevo en un minuto o pregunte a su servicio de asistencia.
   *[other] Hubo demasiados intentos. Inténtelo de nuevo en { $minutes } minutos o pregunte a su servicio de asistencia.
}
try-again = Intentar de nuevo
locked = Esta cuenta está bloqueada. Pregunte a su servicio de asistencia.
lock-warning = { $left ->
    [one] No era correcto. Tras un intento incorrecto más, la cuenta se bloqueará.
   *[other] No era correcto. Tras { $left } intentos incorrectos más, la cuenta se bloqueará.
}
not-active = Esta cuenta no puede iniciar sesión. Pregunte a su servicio de asistencia.
page-expired = Esta página estuvo abierta demasiado tiempo o ya se envió. Inicie sesión de nuevo; aun así llegará a donde quería.
form-expired = Inténtelo de nuevo: el formulario era demasiado antiguo.
cookies-needed = Su navegador no envió nuestra cookie. Permita las cookies de este sitio e inténtelo de nuevo.
session-limit = Ha iniciado sesión en demasiados dispositivos. Cierre la sesión en uno de ellos e inténtelo de nuevo.
other-user = Otra persona ha iniciado sesión en este navegador. Si continúa, su sesión termina aquí.
sign-in-anew = Iniciar sesión de todos modos
no-service = Aquí no existe esa forma de iniciar sesión.
no-realm = No existe ese lugar para iniciar sesión.
preview = Vista previa: solo los administradores ven este aspecto, y este formulario no inicia ninguna sesión.
preview-refused = Solo los administradores pueden ver una vista previa. Inicie sesión en la consola y vuelva a abrir esta dirección.

suspended-title = Mire su correo
suspended = Si sus datos son correctos, le hemos enviado un mensaje. Siga el enlace que contiene. Puede cerrar esta página.
link-title = ¿Continuar aquí?
link-advice = Ha seguido un enlace de uno de nuestros mensajes. Si no lo ha pedido, cierre esta página.
link-over-title = Este enlace ya no funciona
link-over = Ya se ha usado o es demasiado antiguo. Empiece de nuevo.

help = Ayuda
privacy = Privacidad
terms = Condiciones
trouble = No puedo iniciar sesión
forgot-password = ¿Ha olvidado su contraseña?
create-account = Crear una cuenta
language = Idioma
change-language = Cambiar
error-title = Error:
go-on = Continuar
onward-title = Un momento
onward-link = Continuar

consent-title = ¿Permitir que { $client } vea esto?
consent-nothing = La aplicación solo quiere saber que es usted.
consent-unknown = No hemos comprobado esta aplicación: se registró sola y eligió su propio nombre. Permítalo solo si sabe quién le envió aquí.
consent-act-title = ¿Permitir que { $client } actúe en su nombre?
consent-administer = Administrar el dominio { $realm } en su nombre, con todos sus derechos, durante un máximo de { $hours } horas. Permítalo solo si usted mismo inició este acceso, y no si alguien le envió un enlace o un código.
consent-read = Leer todos los ajustes y usuarios que usted puede leer en el dominio { $realm }, durante un máximo de { $hours } horas. Permítalo solo si usted mismo inició este acceso, y no si alguien le envió un enlace o un código.
scope-openid = Su identificador de usuario
scope-profile = Su nombre y su perfil
scope-email = Su dirección de correo electrónico
scope-address = Su dirección postal
scope-phone = Su número de teléfono
scope-groups = Los grupos a los que pertenece
scope-offline-access = Acceso aunque no haya iniciado sesión
consent-publisher = Esta aplicación la publica { $host }.
signed-in-as = Ha iniciado sesión como { $name }.
not-you = ¿No es usted?
consent-remember = No volver a preguntar por lo mismo
consent-allow = Permitir
consent-deny = No permitir
consent-back = En cualquier caso vuelve a { $host }.

client-error-title = No podemos aceptar esta solicitud
client-error-advice = Una aplicación le envió aquí con una solicitud incorrecta. No es culpa suya. Vuelva atrás e inténtelo de nuevo; si continúa, diga esto a los responsables de la aplicación:
unavailable-title = Un momento, ya volvemos
unavailable-advice = Esta página lo intenta de nuevo por sí sola. Si envió un formulario, vuelva atrás y envíelo otra vez.
server-error-title = Algo ha fallado aquí
server-error-advice = No es culpa suya. Inténtelo de nuevo en un momento; si continúa, diga esto a su servicio de asistencia:

approval-title = { $client } espera su respuesta
approval-advice = Permítalo solo si lo ha iniciado usted.
approval-compare = La aplicación debe mostrar el mismo texto:
approval-until = Puede responder hasta el { $time }.
approval-sign-in = Iniciar sesión para permitir
approval-allowed = Ha permitido la solicitud
approval-allowed-advice = Continúe donde empezó. Puede cerrar esta página.
approval-denied = Ha rechazado la solicitud
approval-denied-advice = La aplicación no recibe nada de nosotros. Puede cerrar esta página.
approval-not-taken = No se ha aceptado su respuesta
approval-over = La solicitud ya tiene respuesta o ha caducado. Si aún la necesita, empiece de nuevo en la aplicación.

device-title = Conectar un dispositivo
device-advice = Escriba el código que muestra su dispositivo.
device-code = Código
device-unknown = Ese código no es correcto o es demasiado antiguo. Mire de nuevo su dispositivo.
device-paused = { $minutes ->
    [one] Hubo demasiados intentos. Inténtelo de nuevo en un minuto.
   *[other] Hubo demasiados intentos. Inténtelo de nuevo en { $minutes } minutos.
}
device-confirm-title = ¿Conectar { $client }?
device-confirm-advice = Solo si su dispositivo muestra exactamente este código:
device-asks = { $client } pide:
device-allow = Conectar
device-deny = No, parar
device-connected = Su dispositivo está conectado
device-connected-advice = Continúe allí. Puede cerrar esta página.
device-refused = Su dispositivo no está conectado
device-refused-advice = No recibe nada de nosotros. Puede cerrar esta página.

account-title = Su cuenta
recovery-codes = Sus nuevos códigos de recuperación
profile = Perfil
full-name = Nombre
mail = Correo electrónico
current-password = Contraseña actual
only-for-mail = Solo si cambia el correo electrónico.
save = Guardar
change-password = Cambiar contraseña
new-password = Nueva contraseña
new-password-hint = Al menos 8 caracteres. Después iniciará sesión de nuevo en todas partes.
sessions = Dónde ha iniciado sesión
this-session = este navegador
session-facts = Desde { $from }, último uso { $used }
end = Terminar
end-all-others = Cerrar todas las demás sesiones
end-others = { $count ->
    [one] Terminar otra sesión
   *[other] Terminar otras { $count } sesiones
}
second-factors = Segundos factores
no-devices = No tiene un segundo factor.
authenticator-app = Aplicación de autenticación
passkey = Llave de acceso
remove = Quitar
new-recovery-codes = Nuevos códigos de recuperación
applications = Aplicaciones conectadas
no-applications = Ninguna aplicación tiene acceso a sus datos.
until = Hasta { $time } como máximo
until-withdrawn = Hasta que lo retire
withdraw = Retirar
done-profile = Su perfil se ha guardado.
done-password = Su contraseña ha cambiado. Inicie sesión con la nueva.
done-sessions = Esa sesión ha terminado, en todos los nodos.
done-device = El dispositivo se ha quitado.
done-application = La aplicación ya no tiene acceso.
wrong-current-password = Su contraseña actual no es correcta. No se cambió nada.
not-saved = Esto no se guardó:

sharing = Elementos compartidos
sharing-requests = Solicitudes de acceso
sharing-request = { $name } solicita acceso a «{ $resource }»
sharing-approved = { $name } ha compartido «{ $resource }» con usted
sharing-mail-link = Los detalles están en la página de su cuenta:
sharing-owner = Pertenece a { $name }
sharing-nobody = No se comparte con nadie.
sharing-passed-on = Compartido por { $name }
sharing-limited = Restringido
sharing-inactive = Inactivo
sharing-new = Compartir con alguien
sharing-scopes = Permisos
sharing-button = Compartir
sharing-previous = Página anterior
sharing-next = Página siguiente
sharing-no-scope = Elija al menos un permiso.
sharing-no-user = Nadie tiene este nombre de usuario. Compruebe cómo se escribe.
sharing-gone = Ha cambiado entretanto. Revise la lista de abajo.
sharing-done = Guardado. El cambio se aplica desde ahora.
sharing-consent = Usar lo que le pertenece o se comparte con usted, y solicitar acceso en su nombre

logout-title = ¿Cerrar sesión?
logout-advice = Cierra la sesión en este navegador. Los demás dispositivos siguen conectados.
logout-button = Cerrar sesión
logout-stay = Seguir conectado
signed-out-title = Ha cerrado la sesión
signed-out-advice = En este navegador. Los demás dispositivos siguen conectados.
sign-in-again = Iniciar sesión de nuevo
factor-too-old = No se ha cambiado nada. Inicie sesión de nuevo con su segundo factor y repita el cambio.
choose-factor = Elija un segundo factor
choose-enrolment = Configure un segundo factor para continuar
scan-code = Añada la cuenta a su aplicación de autenticación y continúe.
temporary-password = Su contraseña es temporal. Elija una nueva.
password-mismatch = Las contraseñas no coinciden.
common-password = Esta contraseña es demasiado común. Elija una más difícil de adivinar.
mfa-off = Un administrador decide qué inicios de sesión piden un segundo factor.
add-app = Configurar una aplicación de autenticación
add-passkey = Añadir una llave de acceso
linked-accounts = Cuentas vinculadas
done-unlink = La cuenta ya no está vinculada.
mail-unverified = { $address } aún no está verificada.
send-link = Enviar un enlace de verificación
done-link = Le hemos enviado un enlace.
verify-title = Verifique su dirección de correo
verify-advice = Continúe solo si la cuenta { $name } es suya. Usará { $address }.
verify-done = Su dirección de correo está verificada.
verify-taken = Otra cuenta ya usa esta dirección. Contacte con un administrador.

console = Consola de administración
console-no-realm = El dominio de este enlace no existe. Pida un enlace nuevo a quien se lo envió.
console-no-access = Ha iniciado sesión como { $name } en el dominio { $own }. Esta cuenta no tiene permisos en la consola de { $realm }. Consulte a un administrador o use otra cuenta.
sign-in-other = Usar otra cuenta
sign-in-top-level = Iniciar sesión en el dominio raíz
sign-in-to-realm = Iniciar sesión en { $realm }
sign-in-at-provider = Los usuarios de este dominio inician sesión en su proveedor de identidad.

confirm-session = ¿Cerrar esta sesión?
effect-session = Se cerrará su sesión en el navegador o la aplicación que la usa.
confirm-sessions = ¿Cerrar todas las demás sesiones?
effect-sessions = Aquí seguirá conectado. En los demás lugares tendrá que volver a iniciar sesión.
confirm-device = ¿Quitar este segundo factor?
effect-device = Ya no podrá iniciar sesión con él ni con sus códigos de recuperación. Esto no se puede deshacer.
confirm-codes = ¿Sustituir sus códigos de recuperación?
effect-codes = Los códigos que guardó para este factor dejarán de funcionar.
confirm-unlink = ¿Quitar esta cuenta vinculada?
effect-unlink = Ya no podrá iniciar sesión aquí con ella.
confirm-withdraw = ¿Retirar este acceso?
effect-application = La aplicación pierde de inmediato el acceso a sus datos y puede cerrar su sesión.
effect-share = Esta persona pierde el acceso de inmediato, igual que todos a quienes se lo haya cedido.
