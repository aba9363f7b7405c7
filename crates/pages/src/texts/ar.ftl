sign-in = تسجيل الدخول
sign-in-to = تسجيل الدخول إلى { $client }
back-to = إلغاء والعودة إلى { $client }
user-name = اسم المستخدم
password = كلمة المرور
one-time-code = رمز لمرة واحدة
recovery-code = رمز الاسترداد
use-recovery-code = استخدام رمز استرداد
choose-service = كيف تريد تسجيل الدخول؟
yes = نعم
no = لا
cancel = إلغاء
show = إظهار
copy = نسخ
check-now = تحقق الآن
keep-codes = احفظ رموز الاسترداد هذه. يعمل كل منها مرة واحدة إذا فقدت هاتفك.
codes-kept = لقد حفظتها
qr-code = رمز QR لتطبيق المصادقة
qr-secret = يمكنك أيضاً كتابة هذا المفتاح:
qr-open = فتح تطبيق على هذا الجهاز
unable = تحتاج هذه الخطوة إلى شيء لا تستطيع هذه الصفحة فعله. يرجى سؤال مكتب المساعدة.
passkey-create = أنشئ مفتاح مرور. يطلب جهازك بصمتك أو وجهك أو رقمك السري.
passkey-use = استخدم مفتاح المرور. يطلب جهازك بصمتك أو وجهك أو رقمك السري.
passkey-missing = لا يستطيع هذا المتصفح استخدام مفاتيح المرور في هذه الصفحة. جرّب متصفحًا آخر، أو تابع بدون مفتاح مرور.
passkey-failed = لم ينجح ذلك، أو استغرق وقتًا طويلًا.
passkey-without = المتابعة بدون مفتاح مرور
accept-terms = أوافق على هذه الشروط
share-with = مشاركة بياناتي مع { $name }
security-question = سؤال الأمان
security-answer = الإجابة
sign-in-with = تسجيل الدخول باستخدام
own-account = اسم المستخدم وكلمة المرور
required = هذا مطلوب.
too-short = { $length ->
    [one] حرف واحد على الأقل.
   *[other] { $length } أحرف على الأقل.
}
too-long = { $length ->
    [one] حرف واحد على الأكثر.
   *[other] { $length } أحرف على الأكثر.
}
taken = يستخدم شخص آخر هذا بالفعل.
first-name = الاسم الأول
last-name = اسم العائلة
phone-number = رقم الهاتف
repeat-password = كرر كلمة المرور
name-taken = اسم المستخدم هذا مستخدم بالفعل. يرجى اختيار اسم آخر.
provider-failed = لم يؤكد المزوّد الآخر هويتك. يرجى المحاولة مرة أخرى، أو تسجيل الدخول بطريقة أخرى.
not-accepted = هذا غير مقبول.

wrong-password = اسم المستخدم أو كلمة المرور غير صحيح. يرجى المحاولة مرة أخرى.
wrong-code = هذا الرمز غير صحيح أو قديم جداً. تتغير الرموز كل 30 ثانية.
wrong-answer = لم يكن ذلك صحيحاً. يرجى المحاولة مرة أخرى.
paused-title = يرجى الانتظار قليلاً
paused = { $minutes ->
    [one] كانت هناك محاولات كثيرة. حاول مرة أخرى بعد دقيقة واحدة أو اسأل مكتب المساعدة.
    [two] كانت هناك محاولات كثيرة. حاول مرة أخرى بعد دقيقتين أو اسأل مكتب المساعدة.
    [few] كانت هناك محاولات كثيرة. حاول مرة أخرى بعد { $minutes } دقائق أو اسأل مكتب المساعدة.
   *[other] كانت هناك محاولات كثيرة. حاول مرة أخرى بعد { $minutes } دقيقة أو اسأل مكتب المساعدة.
}
try-again = حاول مرة أخرى
locked = هذا الحساب مقفل. يرجى سؤال مكتب المساعدة.
lock-warning = { $left ->
    [one] لم يكن ذلك صحيحاً. بعد محاولة خاطئة أخرى سيُقفل الحساب.
   *[other] لم يكن ذلك صحيحاً. بعد { $left } محاولات خاطئة أخرى سيُقفل الحساب.
}
not-active = لا يمكن لهذا الحساب تسجيل الدخول. يرجى سؤال مكتب المساعدة.
page-expired = بقيت هذه الصفحة مفتوحة مدة طويلة أو أُرسلت من قبل. يرجى تسجيل الدخول مرة أخرى؛ ستصل رغم ذلك إلى حيث أردت.
form-expired = يرجى المحاولة مرة أخرى: كان هذا النموذج قديماً جداً.
cookies-needed = لم يرسل متصفحك ملف تعريف الارتباط الخاص بنا. اسمح بملفات تعريف الارتباط لهذا الموقع ثم حاول مرة أخرى.
session-limit = لقد سجلت الدخول على أجهزة كثيرة جداً. سجل الخروج من أحدها ثم حاول مرة أخرى.
other-user = قام شخص آخر بتسجيل الدخول على هذا المتصفح. إذا تابعت فستنتهي جلسته هنا.
sign-in-anew = تسجيل الدخول رغم ذلك
no-service = لا توجد طريقة تسجيل الدخول هذه هنا.
no-realm = لا يوجد مكان تسجيل الدخول هذا.
preview = معاينة: لا يرى هذا المظهر إلا المسؤولون، وهذا النموذج لا يسجّل دخول أحد.
preview-refused = المعاينة متاحة للمسؤولين فقط. سجّل الدخول إلى لوحة الإدارة ثم افتح هذا العنوان من جديد.

suspended-title = تحقّق من بريدك
suspended = إذا كانت بياناتك صحيحة، فقد أرسلنا إليك رسالة. اتبع الرابط الذي فيها للمتابعة. يمكنك إغلاق هذه الصفحة.
link-title = هل تتابع هنا؟
link-advice = لقد اتبعت رابطًا من إحدى رسائلنا. إذا لم تطلبها، فأغلق هذه الصفحة.
link-over-title = هذا الرابط لم يعد يعمل
link-over = لقد استُخدم من قبل أو أنه قديم جدًا. ابدأ من جديد من فضلك.

help = مساعدة
privacy = الخصوصية
terms = الشروط
trouble = لا أستطيع تسجيل الدخول
forgot-password = هل نسيت كلمة المرور؟
create-account = إنشاء حساب
language = اللغة
change-language = تغيير
error-title = خطأ:
go-on = متابعة
onward-title = لحظة من فضلك
onward-link = متابعة

consent-title = هل تسمح لـ { $client } برؤية هذا؟
consent-nothing = يريد التطبيق فقط أن يعرف أنك أنت.
consent-unknown = لم نتحقق من هذا التطبيق: فقد سجّل نفسه واختار اسمه بنفسه. لا تسمح بذلك إلا إذا كنت تعرف من أرسلك إلى هنا.
consent-publisher = هذا التطبيق منشور من { $host }.
signed-in-as = تم تسجيل الدخول باسم { $name }.
not-you = لست أنت؟
consent-remember = لا تسأل مرة أخرى عن الأشياء نفسها
consent-allow = سماح
consent-deny = عدم السماح
consent-back = في كلتا الحالتين ستعود إلى { $host }.

client-error-title = لا يمكننا قبول هذا الطلب
client-error-advice = أرسلك تطبيق إلى هنا بطلب غير صحيح. ليس هذا خطأك. ارجع وحاول مرة أخرى؛ وإذا استمر ذلك فأخبر القائمين على التطبيق بهذا:
unavailable-title = لحظة من فضلك، سنعود حالاً
unavailable-advice = تعيد هذه الصفحة المحاولة من تلقاء نفسها. إذا كنت قد أرسلت نموذجاً فارجع وأرسله مرة أخرى.
server-error-title = حدث خطأ لدينا
server-error-advice = ليس هذا خطأك. حاول مرة أخرى بعد لحظة؛ وإذا استمر ذلك فأخبر مكتب المساعدة بهذا:

approval-title = { $client } ينتظر ردّك
approval-advice = لا تسمح بهذا إلا إذا كنت قد بدأته بنفسك.
approval-compare = يجب أن يعرض التطبيق النص نفسه:
approval-until = يمكنك الرد حتى { $time }.
approval-sign-in = سجّل الدخول للسماح
approval-allowed = لقد سمحت بالطلب
approval-allowed-advice = تابع من حيث بدأت. يمكنك إغلاق هذه الصفحة.
approval-denied = لقد رفضت الطلب
approval-denied-advice = لن يحصل التطبيق على شيء منا. يمكنك إغلاق هذه الصفحة.
approval-not-taken = لم يُقبل ردّك
approval-over = سبق الرد على الطلب أو انتهت صلاحيته. ابدأ من جديد في التطبيق إذا لزم الأمر.

device-title = توصيل جهاز
device-advice = اكتب الرمز الذي يظهر على جهازك.
device-code = الرمز
device-unknown = هذا الرمز غير صحيح أو قديم جداً. انظر إلى جهازك مرة أخرى.
device-paused = { $minutes ->
    [one] كانت هناك محاولات كثيرة. حاول مرة أخرى بعد دقيقة واحدة.
    [two] كانت هناك محاولات كثيرة. حاول مرة أخرى بعد دقيقتين.
    [few] كانت هناك محاولات كثيرة. حاول مرة أخرى بعد { $minutes } دقائق.
   *[other] كانت هناك محاولات كثيرة. حاول مرة أخرى بعد { $minutes } دقيقة.
}
device-confirm-title = هل تريد توصيل { $client }؟
device-confirm-advice = فقط إذا كان جهازك يعرض هذا الرمز بالضبط:
device-asks = يطلب { $client }:
device-allow = توصيل
device-deny = لا، توقف
device-connected = تم توصيل جهازك
device-connected-advice = تابع على الجهاز. يمكنك إغلاق هذه الصفحة.
device-refused = لم يتم توصيل جهازك
device-refused-advice = لن يحصل على أي شيء منا. يمكنك إغلاق هذه الصفحة.

account-title = حسابك
recovery-codes = رموز الاسترداد الجديدة
profile = الملف الشخصي
full-name = الاسم
mail = البريد الإلكتروني
current-password = كلمة المرور الحالية
only-for-mail = فقط إذا غيّرت البريد الإلكتروني.
save = حفظ
change-password = تغيير كلمة المرور
new-password = كلمة المرور الجديدة
new-password-hint = 8 أحرف على الأقل. بعد ذلك تسجل الدخول من جديد في كل مكان.
sessions = أين سجلت الدخول
this-session = هذا المتصفح
session-facts = من { $from }، آخر استخدام { $used }
end = إنهاء
end-all-others = إنهاء جميع الجلسات الأخرى
end-others = { $count ->
    [one] إنهاء جلسة أخرى واحدة
    [two] إنهاء جلستين أخريين
    [few] إنهاء { $count } جلسات أخرى
   *[other] إنهاء { $count } جلسة أخرى
}
second-factors = العوامل الثانية
no-devices = ليس لديك عامل ثانٍ.
authenticator-app = تطبيق المصادقة
passkey = مفتاح مرور
remove = إزالة
new-recovery-codes = رموز استرداد جديدة
applications = التطبيقات المتصلة
no-applications = لا يملك أي تطبيق حق الوصول إلى بياناتك.
until = حتى { $time } على الأكثر
until-withdrawn = حتى تسحبه
withdraw = سحب
done-profile = تم حفظ ملفك الشخصي.
done-password = تم تغيير كلمة المرور. يرجى تسجيل الدخول بالكلمة الجديدة.
done-sessions = انتهت تلك الجلسة على جميع العُقد.
done-device = تمت إزالة الجهاز.
done-application = لم يعد للتطبيق حق الوصول.
wrong-current-password = كلمة المرور الحالية غير صحيحة. لم يتغير شيء.
not-saved = لم يتم حفظ هذا:

sharing = المشاركة
sharing-requests = طلبات الوصول
sharing-request = طلب من { $name } للوصول إلى «{ $resource }»
sharing-approved = تمت مشاركة «{ $resource }» معك من قِبل { $name }
sharing-mail-link = تجد التفاصيل في صفحة حسابك:
sharing-owner = المالك: { $name }
sharing-nobody = لم تتم مشاركته مع أحد.
sharing-passed-on = أُعيدت مشاركته من قِبل { $name }
sharing-limited = مقيَّد
sharing-inactive = غير نشط
sharing-new = المشاركة مع شخص
sharing-scopes = الأذونات
sharing-button = مشاركة
sharing-previous = الصفحة السابقة
sharing-next = الصفحة التالية
sharing-no-scope = اختر إذنًا واحدًا على الأقل.
sharing-no-user = لا يوجد مستخدم بهذا الاسم. تحقق من كتابته.
sharing-gone = حدث تغيير في هذه الأثناء. راجع القائمة أدناه.
sharing-done = تم الحفظ. يسري التغيير من الآن.
sharing-consent = استخدام ما تملكه أو ما يشاركه الآخرون معك، وطلب الوصول باسمك

logout-title = هل تريد تسجيل الخروج؟
logout-advice = ستسجل الخروج من هذا المتصفح. تبقى الأجهزة الأخرى مسجلة الدخول.
logout-button = تسجيل الخروج
logout-stay = البقاء مسجلاً
signed-out-title = تم تسجيل خروجك
signed-out-advice = من هذا المتصفح. تبقى الأجهزة الأخرى مسجلة الدخول.
sign-in-again = تسجيل الدخول مرة أخرى
factor-too-old = لم يتم تغيير أي شيء. سجّل الدخول مرة أخرى بعامل التحقق الثاني، ثم أعد إجراء التغيير.
choose-factor = اختر عاملًا ثانيًا
choose-enrolment = أعدّ عاملًا ثانيًا للمتابعة
scan-code = أضف الحساب إلى تطبيق المصادقة ثم تابع.
temporary-password = كلمة مرورك مؤقتة. اختر كلمة جديدة.
password-mismatch = كلمتا المرور غير متطابقتين.
common-password = كلمة المرور هذه شائعة جدًا. اختر كلمة يصعب تخمينها.
mfa-off = يحدد المسؤول عمليات الدخول التي تتطلب عاملًا ثانيًا.
add-app = إعداد تطبيق مصادقة
add-passkey = إضافة مفتاح مرور
linked-accounts = الحسابات المرتبطة
done-unlink = لم يعد الحساب مرتبطًا.
mail-unverified = لم يُؤكَّد { $address } بعد.
send-link = إرسال رابط تأكيد
done-link = أرسلنا إليك رابطًا.
verify-title = أكّد عنوان بريدك
verify-advice = تابع فقط إذا كان الحساب { $name } لك. سيستخدم { $address }.
verify-done = تم تأكيد عنوان بريدك.
verify-taken = يستخدم حساب آخر هذا العنوان. تواصل مع المسؤول.
