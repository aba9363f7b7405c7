#!/bin/sh
# Makes the files beside it with openssl and xmlsec1: assertions that are valid in the first five minutes of 2100.
set -eu
cd "$(dirname "$0")"
keys=$(mktemp -d)
trap 'rm -r "$keys"' EXIT
realm=https://am.example.com:8443/am/oauth2/realms/root/realms/alpha
openssl req -x509 -nodes -subj /CN=idp -newkey rsa:2048 -keyout "$keys/rsa" -out rsa.crt
openssl req -x509 -nodes -subj /CN=idp -newkey ec -pkeyopt ec_paramgen_curve:P-256 -keyout "$keys/ecdsa" -out ecdsa.crt

# Arguments: kind of key, name of the user.
sign() {
    xmlsec1 --sign --privkey-pem "$keys/$1,$1.crt" --id-attr:ID Assertion --output "$1.xml" - <<XML
<Assertion xmlns="urn:oasis:names:tc:SAML:2.0:assertion" xmlns:xs="http://www.w3.org/2001/XMLSchema" ID="_$1" Version="2.0" IssueInstant="2100-01-01T00:00:00Z">
  <Issuer>https://idp.example.org</Issuer>
  <ds:Signature xmlns:ds="http://www.w3.org/2000/09/xmldsig#">
    <ds:SignedInfo>
      <ds:CanonicalizationMethod Algorithm="http://www.w3.org/2001/10/xml-exc-c14n#"/>
      <ds:SignatureMethod Algorithm="http://www.w3.org/2001/04/xmldsig-more#$1-sha256"/>
      <ds:Reference URI="#_$1">
        <ds:Transforms>
          <ds:Transform Algorithm="http://www.w3.org/2000/09/xmldsig#enveloped-signature"/>
          <ds:Transform Algorithm="http://www.w3.org/2001/10/xml-exc-c14n#"><InclusiveNamespaces xmlns="http://www.w3.org/2001/10/xml-exc-c14n#" PrefixList="xs"/></ds:Transform>
        </ds:Transforms>
        <ds:DigestMethod Algorithm="http://www.w3.org/2001/04/xmlenc#sha256"/>
        <ds:DigestValue/>
      </ds:Reference>
    </ds:SignedInfo>
    <ds:SignatureValue/>
    <ds:KeyInfo><ds:X509Data/></ds:KeyInfo>
  </ds:Signature>
  <Subject>
    <NameID>$2</NameID>
    <SubjectConfirmation Method="urn:oasis:names:tc:SAML:2.0:cm:bearer">
      <SubjectConfirmationData Recipient="$realm/access_token" NotOnOrAfter="2100-01-01T00:05:00Z"/>
    </SubjectConfirmation>
  </Subject>
  <Conditions NotBefore="2100-01-01T00:00:00Z"><AudienceRestriction><Audience>$realm</Audience></AudienceRestriction></Conditions>
  <AttributeStatement xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
    <Attribute Name="uid"><AttributeValue xsi:type="xs:string">babs</AttributeValue></Attribute>
    <Attribute Name="consent"><AttributeValue>read</AttributeValue><AttributeValue>Zoë &amp; more</AttributeValue></Attribute>
  </AttributeStatement>
</Assertion>
XML
}
sign rsa demo
sign ecdsa demo.other
